using FsCheck.Fluent;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Wire;

/// <summary>Tests that fields are read as they were written. A failure prints the seed with which FsCheck repeats it.</summary>
public class WireRoundTripTests
{
    private const int BufferSize = 64 * 1024;

    [Fact]
    public void Field_sequence_round_trips() =>
        Prop.ForAll(WireField.Sequences.ToArbitrary(), fields =>
        {
            var reader = new WireReader(Written(fields));
            foreach (var field in fields)
            {
                field.Check(ref reader);
            }

            return !reader.Next() && !reader.Malformed;
        }).CheckSeeded();

    [Fact]
    public void Writer_with_too_small_a_buffer_overflows_and_rolls_back() =>
        Prop.ForAll(WireField.Sequences.Where(fields => fields.Length > 0).ToArbitrary(), fields =>
        {
            var whole = Written(fields);
            for (var size = 0; size < whole.Length; size++)
            {
                var writer = new WireWriter(new byte[size]);
                WriteAll(ref writer, fields);
                if (!writer.Overflowed || writer.Position > size)
                {
                    return false;
                }

                writer.Rollback(0);
                if (writer.Overflowed || writer.Position != 0 || writer.Remaining != size)
                {
                    return false;
                }
            }

            var exact = new WireWriter(new byte[whole.Length]);
            WriteAll(ref exact, fields);
            return !exact.Overflowed && exact.Remaining == 0 && exact.Written.SequenceEqual(whole);
        }).CheckSeeded();

    [Fact]
    [Slow]
    public void Truncated_fields_yield_only_the_complete_ones() =>
        Prop.ForAll(WireField.Sequences.ToArbitrary(), fields =>
        {
            var whole = Written(fields);
            for (var length = 0; length < whole.Length; length++)
            {
                var reader = new WireReader(whole.AsSpan(0, length));
                var count = 0;
                while (reader.Next())
                {
                    count++;
                }

                var complete = Written(fields[..count]).Length == length;
                if (count > fields.Length || reader.Malformed == complete)
                {
                    return false;
                }
            }

            return true;
        }).CheckSeeded();

    private static byte[] Written(WireField[] fields)
    {
        var writer = new WireWriter(new byte[BufferSize]);
        WriteAll(ref writer, fields);
        Assert.False(writer.Overflowed);
        return writer.Written.ToArray();
    }

    private static void WriteAll(ref WireWriter writer, WireField[] fields)
    {
        foreach (var field in fields)
        {
            field.Write(ref writer);
        }
    }
}
