namespace Orleans.Bench.Messages;

/// <summary>The message that all silos get, as in the README. Its handlers do nothing.</summary>
[GenerateSerializer]
public record PriceChanged(string Product, decimal Price);

/// <summary>A larger message. Its handlers do nothing.</summary>
[GenerateSerializer]
public record PriceList(List<PriceChanged> Prices);

/// <summary>A message whose handlers each await a grain of their own silo.</summary>
[GenerateSerializer]
public record PriceToNote(string Product, decimal Price);

/// <summary>A message whose handlers each await a slow database.</summary>
[GenerateSerializer]
public record PriceToStore(string Product, decimal Price);

/// <summary>A message whose handlers block their thread.</summary>
[GenerateSerializer]
public record Block(TimeSpan Time);
