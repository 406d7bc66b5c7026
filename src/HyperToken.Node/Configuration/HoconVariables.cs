using System.Text;
using Akka.Configuration;

namespace HyperToken.Node.Configuration;

/// <summary>
/// Substitutes environment variables for <c>${NAME}</c> and <c>${?NAME}</c> in HOCON. Akka.NET resolves these names only within the file,
/// and lets <c>k = ${?NAME}</c> delete an earlier <c>k = 20</c> if the name is undefined.
/// </summary>
internal static class HoconVariables
{
    /// <summary>Substitutes the variables. Names that the file itself defines are left to the parser.</summary>
    /// <param name="hocon">The text, with line feeds as line ends.</param>
    /// <param name="parse">Parses HOCON.</param>
    /// <param name="readVariable">Returns the value of an environment variable, or null.</param>
    /// <exception cref="ConfigurationException">A <c>${NAME}</c> is undefined.</exception>
    public static string Substitute(string hocon, Func<string, Config> parse, Func<string, string?> readVariable)
    {
        while (true)
        {
            // Parse with empty strings in place of the substitutions, to learn which names the file defines.
            var defined = parse(new Scanner(hocon, (_, _) => "\"\"").Result);
            var substituted = new Scanner(hocon, ValueOf).Result;

            // The file defines all remaining names, so turn each ${?NAME} into ${NAME}.
            if (substituted == hocon)
                return new Scanner(hocon, (name, _) => $"${{{name}}}").Result;

            // Repeat, because another ${?…} may refer to a setting that this pass removed.
            hocon = substituted;

            string? ValueOf(string name, bool isOptional) =>
                Has(defined, name) ? $"${{{(isOptional ? "?" : "")}{name}}}"
                : readVariable(name) is { } value ? Quote(value)
                : isOptional ? null
                : throw new ConfigurationException(
                    $"${{{name}}} is neither in the file nor in the environment; write ${{?{name}}} if it may be missing");
        }
    }

    /// <summary>Writes any text as a HOCON string.</summary>
    public static string Quote(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (var character in text)
            quoted.Append(
                character is '"' or '\\' ? $"\\{character}" : char.IsControl(character) ? $"\\u{(int)character:x4}" : character.ToString());

        return quoted.Append('"').ToString();
    }

    private static bool Has(Config config, string path)
    {
        var section = config.Root?.GetObject();
        var names = path.Split('.');
        foreach (var name in names[..^1])
            section = section?.Items.GetValueOrDefault(name)?.GetObject();

        return section?.Items.ContainsKey(names[^1]) == true;
    }

    /// <summary>
    /// Copies HOCON without its comments, and replaces every substitution. If an undefined substitution is the only value of a setting, the
    /// whole setting is removed. Rejects text after the final closing brace, which Akka.NET would ignore.
    /// </summary>
    private sealed class Scanner
    {
        private readonly string _text;
        private readonly Func<string, bool, string?> _valueOf;
        private readonly StringBuilder _result = new();
        private int _position;
        private int _settingStart;
        private int _valueStart;
        private int _depth;
        private bool _hasBrace;
        private int? _rootEnd;

        /// <param name="text">The HOCON.</param>
        /// <param name="valueOf">
        /// Takes a name and whether it is optional. Returns the replacement HOCON, or null if the name is undefined.
        /// </param>
        public Scanner(string text, Func<string, bool, string?> valueOf)
        {
            _text = text;
            _valueOf = valueOf;
            while (_position < _text.Length)
                Next();

            if (_rootEnd is { } end && !string.IsNullOrWhiteSpace(_result.ToString(end, _result.Length - end)))
                throw new ConfigurationException(
                    $"line {HoconSyntax.LineAt(Result, end)} closes more than was opened, so nothing after it would count");
        }

        public string Result => _result.ToString();

        /// <summary>Whether the current setting has had no <c>=</c> or <c>:</c> yet.</summary>
        private bool IsBeforeSeparator => _valueStart == _settingStart;

        private bool HasValue => !string.IsNullOrWhiteSpace(_result.ToString(_valueStart, _result.Length - _valueStart));

        private void Next()
        {
            if (IsAt("\"\"\""))
                CopyQuoted(_text.IndexOf("\"\"\"", _position + 3, StringComparison.Ordinal), quoteCount: 3);
            else if (IsAt("\""))
                CopyQuoted(EndOfQuotes(), quoteCount: 1);
            else if (IsAt("#") || IsAt("//"))
                _position = IndexOrEnd(_text.IndexOf('\n', _position));
            else if (IsAt("${") && _text.IndexOf('}', _position) is > 0 and var end)
                Replace(end);
            else
                Copy(_text[_position++]);
        }

        private void Copy(char character)
        {
            // Do not count a brace around the whole file: its closing brace then makes the depth negative, which marks the end.
            if (character == '{' && (_hasBrace || !string.IsNullOrWhiteSpace(_result.ToString())))
                _depth++;

            _hasBrace |= character == '{';
            _result.Append(character);
            if (character == '}' && --_depth < 0)
                _rootEnd ??= _result.Length;

            var endsSetting = character is ',' or '{' or '}' or '[' or ']' || (character == '\n' && (IsBeforeSeparator || HasValue));
            if (endsSetting)
                _settingStart = _valueStart = _result.Length;
            else if (character is '=' or ':' && IsBeforeSeparator)
                _valueStart = _result.Length;
        }

        private void Replace(int end)
        {
            var name = _text[(_position + 2)..end];
            var isOptional = name.StartsWith('?');
            var value = _valueOf(name.TrimStart('?').Trim(), isOptional);
            _position = end + 1;
            if (value is null && !HasValue && IsAtEndOfValue())
            {
                _result.Length = _settingStart;
                _valueStart = _settingStart;
                SkipComma();
                return;
            }

            _result.Append(value ?? "\"\"");
        }

        private bool IsAtEndOfValue()
        {
            var rest = _text.AsSpan(_position).TrimStart(" \t");
            return rest.IsEmpty || rest[0] is '\n' or ',' or '}' or ']' or '#' || rest.StartsWith("//");
        }

        private void SkipComma()
        {
            var next = _position;
            while (next < _text.Length && _text[next] is ' ' or '\t')
                next++;

            if (next < _text.Length && _text[next] == ',')
                _position = next + 1;
        }

        private int EndOfQuotes()
        {
            var end = _position + 1;
            while (end < _text.Length && _text[end] != '"')
                end += _text[end] == '\\' ? 2 : 1;

            return end < _text.Length ? end : -1;
        }

        private void CopyQuoted(int end, int quoteCount)
        {
            var next = end < 0 ? _text.Length : end + quoteCount;
            _result.Append(_text, _position, next - _position);
            _position = next;
        }

        private int IndexOrEnd(int index) => index < 0 ? _text.Length : index;

        private bool IsAt(string text) => string.CompareOrdinal(_text, _position, text, 0, text.Length) == 0;
    }
}
