using System.Text;

namespace Gossip.Generator;

/// <summary>Collects indented lines of C#.</summary>
internal sealed class CodeBuilder
{
    private const int Indent = 4;

    private readonly StringBuilder _text = new();
    private int _depth;

    public CodeBuilder Line(string line)
    {
        _text.Append(' ', _depth * Indent).Append(line).Append('\n');
        return this;
    }

    public CodeBuilder Open(string head)
    {
        Line(head).Line("{");
        _depth++;
        return this;
    }

    public CodeBuilder Close()
    {
        _depth--;
        return Line("}");
    }

    public override string ToString() => _text.ToString();
}
