using System.Collections;

namespace Gossip.Swim;

/// <summary>
/// Enumerates the members of a <see cref="MemberTable"/> in slot (index) order, skipping free slots. A <c>foreach</c> over it does not allocate.
/// </summary>
internal readonly struct MemberSequence(List<Member?> slots) : IEnumerable<Member>
{
    public Enumerator GetEnumerator() => new(slots);

    IEnumerator<Member> IEnumerable<Member>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal struct Enumerator(List<Member?> slots) : IEnumerator<Member>
    {
        private int _next;

        public Member Current { get; private set; } = null!;

        readonly object IEnumerator.Current => Current;

        public bool MoveNext()
        {
            while (_next < slots.Count)
            {
                if (slots[_next++] is { } member)
                {
                    Current = member;
                    return true;
                }
            }

            return false;
        }

        public void Reset() => _next = 0;

        public readonly void Dispose()
        {
        }
    }
}
