namespace Gossip.Tests.Codecs;

/// <summary>
/// What version 0.1 wrote. A program against a checkout of it wrote the values of <see cref="WireCompatibilityTests"/>, each with the contract
/// <c>JsonSerializerOptions.Web.GetTypeInfo(typeof(T))</c>, by <c>MessagePackCodec.Default.Encode</c> (here in hexadecimal digits) and by
/// <c>JsonCodec.Default.Encode</c>.
/// </summary>
internal static class FirstVersionBytes
{
    /// <summary>One value in each line. An indented line continues the line before it.</summary>
    private const string Table = """
        Everything messagepack de002ca4426f6f6cc3a55342797465d09ca442797465ccc8a553686f7274d18ad0a65553686f7274cdea60a3496e74d280000000a455496e74cef
            fffffffa44c6f6e67d38000000000000000a5554c6f6e67cfffffffffffffffffa443686172ccdfa5466c6f6174ca3fa00000a6446f75626c65cb400921fb54442d18a744656
            3696d616cbd3739323238313632353134323634333337353933353433393530333335a454657874ab6772c3bcc39f20f09f9880a54279746573c403010203a64d656d6f7279c
            4020405a55368616465ccc8aa4d61796265536861646501a4536f6d6505a74e6f7468696e67c0a444617465d7ff00f424006a6aa28ba64f666673657492d6ff6a6aa28bd1feb
            6a45370616ed1c568a3446179ce000b49f2a454696d65cf000000c929d12980a447756964d92430303131323233332d343435352d363637372d383839392d616162626363646
            465656666a3557269a62f613f623d63a756657273696f6ea5312e322e33a541727261799301ffcd012ca44c69737493a161c0a0ac526561644f6e6c794c6973749201cf7ffff
            fffffffffffaa456e756d657261626c6592cb3fe0000000000000cbbfe0000000000000a353657492d92430303030303030302d303030302d303030302d303030302d3030303
            03030303030303030d92466666666666666662d666666662d666666662d666666662d666666666666666666666666a550616972739282a15801a1590282a15800a15900a9496
            d6d757461626c659201c0a55175657565920102aa4f627365727661626c6591a16faa44696374696f6e61727982a16101a162fea842794e756d6265728201a36f6e65d2fffee
            e90a3666172a6536f7274656481a17384a64e756d62657201a44974656da3746561a54578747261a165a353756dcb4000000000000000ac496d6d757461626c654d617081a17
            082a15803a15900a44465657081a16492910190a5536d616c6c84a64e756d62657207a44974656dc0a54578747261a178a353756dcb402c000000000000a64e657374656483a
            44e616d65a56f75746572a5496e6e657283a44e616d65a5696e6e6572a5496e6e6572c0a64f7468657273c0a64f74686572739183a44e616d65a56f74686572a5496e6e6572c
            0a64f7468657273c0
        Everything json {"bool":true,"sByte":-100,"byte":200,"short":-30000,"uShort":60000,"int":-2147483648,"uInt":4294967295,"long":-9223372036854
            775808,"uLong":18446744073709551615,"char":"\u00DF","float":1.25,"double":3.141592653589793,"decimal":79228162514264337593543950335,"text":"
            gr\u00FC\u00DF \uD83D\uDE00","bytes":"AQID","memory":"BAU=","shade":200,"maybeShade":1,"some":5,"nothing":null,"date":"2026-07-30T01:02:03.0
            04Z","offset":"2026-07-30T01:02:03-05:30","span":"-00:00:00.0015000","day":"2026-07-30","time":"23:59:59","guid":"00112233-4455-6677-8899-aa
            bbccddeeff","uri":"/a?b=c","version":"1.2.3","array":[1,-1,300],"list":["a",null,""],"readOnlyList":[1,9223372036854775807],"enumerable":[0.
            5,-0.5],"set":["00000000-0000-0000-0000-000000000000","ffffffff-ffff-ffff-ffff-ffffffffffff"],"pairs":[{"x":1,"y":2},{"x":0,"y":0}],"immutab
            le":[1,null],"queue":[1,2],"observable":["o"],"dictionary":{"a":1,"b":-2},"byNumber":{"1":"one","-70000":"far"},"sorted":{"s":{"number":1,"i
            tem":"tea","extra":"e","sum":2}},"immutableMap":{"p":{"x":3,"y":0}},"deep":{"d":[[1],[]]},"small":{"number":7,"item":null,"extra":"x","sum":
            14},"nested":{"name":"outer","inner":{"name":"inner","inner":null,"others":null},"others":[{"name":"other","inner":null,"others":null}]}}
        Small messagepack 84a64e756d62657207a44974656da3746561a54578747261a178a353756dcb402c000000000000
        Small json {"number":7,"item":"tea","extra":"x","sum":14}
        Renamed messagepack 82a8746865206e616d65a16ea452617265a172
        Renamed json {"the name":"n","rare":"r"}
        Object messagepack 82a16101a16295cb3ff8000000000000c0a178c3c40101
        Object json {"a":1,"b":[1.5,null,"x",true,"AQ=="]}
        Json messagepack 81a16a81a1619601ffcb3ff8000000000000a178c080
        Json json {"j":{"a":[1,-1,1.5,"x",null,{}]}}
        Facts messagepack 82a44e616d65a47a6f6e65a556616c756581a44b696e6405
        Facts json {"name":"zone","value":{"kind":5}}
        PublicFields messagepack 80
        PublicFields json {}
        WithTuple json {"value":{}}
        Place messagepack 82a44e616d65a468657265a8506f736974696f6e80
        Place json {"name":"here","position":{}}
        SetByConstructor messagepack 82a44e616d65a3636174a453697a6503
        SetByConstructor json {"name":"cat","size":3}
        SetByOneOfTwoConstructors messagepack 82a44e616d65a3636174a453697a6503
        SetByOneOfTwoConstructors json {"name":"cat","size":3}
        PrivateSetters messagepack 82a44e616d65a3636174a453697a6503
        PrivateSetters json {"name":"cat","size":3}
        GetOnlyList messagepack 81a54974656d7392a161a162
        GetOnlyList json {"items":["a","b"]}
        """;

    private static readonly Dictionary<string, string> Written =
        Table.ReplaceLineEndings("\n").Replace("\n    ", "", StringComparison.Ordinal).Split('\n').ToDictionary(
            static line => line[..line.IndexOf(' ', line.IndexOf(' ', StringComparison.Ordinal) + 1)],
            static line => line[(line.IndexOf(' ', line.IndexOf(' ', StringComparison.Ordinal) + 1) + 1)..]);

    /// <summary>The bytes of an object.</summary>
    /// <param name="name">The name of the value.</param>
    /// <param name="codec">What wrote it.</param>
    public static byte[] Of(string name, IMessageCodec codec)
    {
        var text = Written[$"{name} {codec.Name}"];
        return codec is JsonCodec ? System.Text.Encoding.UTF8.GetBytes(text) : Convert.FromHexString(text);
    }
}
