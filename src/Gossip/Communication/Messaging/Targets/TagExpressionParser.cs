using System.Text;

namespace Gossip.Messaging;

/// <summary>
/// Parses tag expressions by recursive descent. From lowest to highest precedence: <c>|</c>, <c>&amp;</c>, <c>!</c>, then tags and parenthesised
/// groups.
/// </summary>
internal ref struct TagExpressionParser
{
    private readonly string _text;
    private int _position;
    private int _depth;

    private TagExpressionParser(string text) => _text = text;

    public static Func<ClusterMember, bool> Parse(string text)
    {
        if (text.Length > TagExpression.MaxLength)
        {
            throw new TagExpressionException(
                $"The tag expression has {text.Length} characters, but at most {TagExpression.MaxLength} are allowed. Shorten it.");
        }

        var parser = new TagExpressionParser(text);
        var condition = parser.ParseOr();
        return parser.Peek() is { } extra ? throw parser.Error($"'{extra}' where an operator or the end was expected") : condition;
    }

    private Func<ClusterMember, bool> ParseOr()
    {
        List<Func<ClusterMember, bool>> terms = [ParseAnd()];
        while (TryConsume('|'))
        {
            terms.Add(ParseAnd());
        }

        return terms.Count == 1 ? terms[0] : member => terms.Exists(term => term(member));
    }

    private Func<ClusterMember, bool> ParseAnd()
    {
        List<Func<ClusterMember, bool>> terms = [ParseUnary()];
        while (TryConsume('&'))
        {
            terms.Add(ParseUnary());
        }

        return terms.Count == 1 ? terms[0] : member => terms.TrueForAll(term => term(member));
    }

    private Func<ClusterMember, bool> ParseUnary()
    {
        var start = Peek();
        if (++_depth > TagExpression.MaxDepth)
        {
            throw Error($"more than {TagExpression.MaxDepth} levels of nesting");
        }

        Func<ClusterMember, bool> condition;
        switch (start)
        {
            case '!':
                _position++;
                var negated = ParseUnary();
                condition = member => !negated(member);
                break;
            case '(':
                _position++;
                condition = ParseOr();
                if (!TryConsume(')'))
                {
                    throw Error(Peek() is { } other ? $"'{other}' where ')' was expected" : "the end where ')' was expected");
                }

                break;
            case null or '&' or '|' or ')':
                throw Error(start is null ? "the end where a tag was expected" : $"'{start}' where a tag was expected");
            default:
                var tag = start == '"' ? ReadQuotedTag() : ReadUnquotedTag();
                condition = member => member.HasTag(tag);
                break;
        }

        _depth--;
        return condition;
    }

    private string ReadUnquotedTag()
    {
        var start = _position;
        while (_position < _text.Length && !char.IsWhiteSpace(_text[_position]) && !"!&|()\"".Contains(_text[_position], StringComparison.Ordinal))
        {
            _position++;
        }

        return _text[start.._position];
    }

    private string ReadQuotedTag()
    {
        var tag = new StringBuilder();
        var start = _position++;
        while (_position < _text.Length && _text[_position] != '"')
        {
            if (_text[_position] == '\\' && ++_position == _text.Length)
            {
                break;
            }

            tag.Append(_text[_position++]);
        }

        if (_position == _text.Length || tag.Length == 0)
        {
            var isUnterminated = _position == _text.Length;
            _position = start;
            throw Error(isUnterminated ? "a quotation mark without a closing one" : "an empty tag");
        }

        _position++;
        return tag.ToString();
    }

    /// <summary>Gets the next character that is not white space, without consuming it. Null at the end.</summary>
    private char? Peek()
    {
        while (_position < _text.Length && char.IsWhiteSpace(_text[_position]))
        {
            _position++;
        }

        return _position < _text.Length ? _text[_position] : null;
    }

    private bool TryConsume(char expected)
    {
        var found = Peek() == expected;
        _position += found ? 1 : 0;
        return found;
    }

    private readonly TagExpressionException Error(string found) => new(_text, _position, found);
}
