/** Templates, and the text that consul-template generates from them. `.` is the answer below. */
export const answer = `{"lease_id":"","data":{"user":"ana","port":5432,"ratio":1.10,"hosts":["a","b"],
  "limits":{"z":1,"a":{"b":true}},"none":null,"motd":"Hello\\nworld\\n","odd":"<a&b> \\"c\\"","zero":0,
  "a/b":"1","a/c":"2","big":12345678901234567890,"words":"yes"}}`;

/** `define` must be outside of all blocks. */
export function whole(text: string): string {
  const [, defined = '', rest = ''] = /^(\{\{ define .*?\{\{ end \}\})?([^]*)$/.exec(text) ?? [];
  return `${defined}{{ with (secret "s").Data }}${rest}{{ end }}`;
}

export const renderings: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  'the language': [
    ['a {{- 1 -}} b {{ 2 }} c', 'a1b 2 c'],
    ['{{ "q\\t\\u00e9\\x41\\101" }}{{ `r\\n` }}', 'q\té' + 'AAr\\n'],
    [
      "{{ 'a' }} {{ 0x1F }} {{ 010 }} {{ 1_000 }} {{ -5 }} {{ 1e3 }} {{ 1e7 }}",
      '97 31 8 1000 -5 1000 1e+07',
    ],
    ['{{ define "x" }}[{{ . }}]{{ end }}{{ template "x" 5 }}{{ template "x" }}', '[5][<no value>]'],
    ['{{ block "b" "v" }}b{{ . }}{{ end }}{{ template "b" "w" }}', 'bvbw'],
    ['{{ define "x" }}<{{ . }}>{{ end }}{{ executeTemplate "x" 4 | len }}', '3'],
    ['{{ range .hosts }}{{ if eq . "b" }}{{ break }}{{ end }}{{ . }}{{ end }}', 'a'],
    ['{{ range $i, $h := .hosts }}{{ if eq $i 0 }}{{ continue }}{{ end }}{{ $h }}{{ end }}', 'b'],
    [
      '{{ range $name, $value := .limits }}{{ $name }}={{ $value }} {{ end }}',
      'a=map[b:true] z=1 ',
    ],
    ['{{ with .none }}a{{ else with .user }}{{ . }}{{ else }}c{{ end }}', 'ana'],
    ['{{ $x := 1 }}{{ range .hosts }}{{ $x = add $x 1 }}{{ end }}{{ $x }}', '3'],
    ['{{ $x := 1 }}{{ if true }}{{ $x := 2 }}{{ end }}{{ $x }}', '1'],
    ['{{ if .zero }}a number of a secret is a text{{ end }}', 'a number of a secret is a text'],
    ['{{ and 1 0 2 }}{{ or 0 "" "x" }}{{ not 0 }}', '0xtrue'],
    [
      '{{ (index .hosts 1) }}{{ index .limits "a" "b" }}{{ slice .user 1 2 }}{{ slice .port 0 2 }}',
      'btruen54',
    ],
    ['{{ len .user }}{{ len .hosts }}{{ len "äö" }}', '324'],
    ['{{ lt 1 2 }}{{ le "b" "a" }}{{ eq .user "x" "ana" }}', 'truefalsetrue'],
    ['{{ . | len }} {{ .none }} {{ .missing }}', '13 <no value> <no value>'],
  ],
  'edge cases': [
    ['{{ scratch.Get "a" }} {{ js "\\x7f" | len }}', '<no value> 1'],
    ['{{ printf "%+v|%#g|%#.2v|%#d|%.2T" 1 2.5 "abc" "a" 1 }}', '1|2.50000|"ab"|%!d(string=a)|in'],
    [
      '{{ sprig_mergeOverwrite (sprig_dict "tls" true) (sprig_dict "tls" false) }}{{ sprig_merge sprig_dict (sprig_dict "a" .none) }}',
      'map[tls:false]map[]',
    ],
    ['{{ sprig_camelcase "DB_HOST" }} {{ sprig_snakecase "İd+HTTP2xx" }}', 'DbHost id_+_http_2xx'],
    [
      '{{ sprig_int "1_000" }} {{ sprig_float64 "Inf" }} {{ sprig_duration "010" }}',
      '1000 +Inf 10s',
    ],
    ['{{ sprig_urlJoin (sprig_dict "host" "h" "path" "/a?b#c") }}', '//h/a%3Fb%23c'],
    ['{{ parseYAML "a\\r" }} {{ toYAML "\\ufeffa" }}', 'a "\\uFEFF\\x61"'],
  ],
  printing: [
    ['{{ .port }} {{ .ratio }} {{ .big }}', '5432 1.10 12345678901234567890'],
    ['{{ .hosts }} {{ .limits }}', '[a b] map[a:map[b:true] z:1]'],
    [
      '{{ print 1 2 "a" 3 4 nil }}{{ print .port 1 }}|{{ println "a" 1 }}',
      '1 2a3 4 <nil>54321|a 1\n',
    ],
    ['{{ printf "%s|%5d|%-5s|%05d|%+d|%x" "a" 42 "b" -42 7 "hi" }}', 'a|   42|b    |-0042|+7|6869'],
    [
      '{{ printf "%.2f %8.3f %e %g %v" 2.5 3.14159 1234.5 1e21 0.000001 }}',
      '2.50    3.142 1.234500e+03 1e+21 1e-06',
    ],
    ['{{ printf "%q %c %U %t %T" "a\\n" 65 0x1F600 true 1.5 }}', '"a\\n" A U+1F600 true float64'],
    [
      '{{ printf "%d %s" "a" 1 }} {{ printf "%d" }} {{ printf "a" 1 }}',
      '%!d(string=a) %!s(int=1) %!d(MISSING) a%!(EXTRA int=1)',
    ],
    ['{{ printf "%[2]d %[1]d %*d" 1 2 }}', '2 1 %!d(MISSING)'],
    ['{{ printf "%v %s" .none .hosts }}', '<nil> [a b]'],
    [
      '{{ html .odd }} {{ urlquery "a b&c/é" }} {{ js "it\'s <b>" }}',
      "&lt;a&amp;b&gt; &#34;c&#34; a+b%26c%2F%C3%A9 it\\'s \\u003Cb\\u003E",
    ],
  ],
  texts: [
    ['{{ .user | toUpper }}{{ toLower "ÄB" }}{{ toTitle "big wORLD" }}', 'ANAäbBig WORLD'],
    [
      '{{ trimSpace " \\n a " }}{{ trim "ab" "abcba" }}{{ trimPrefix "a" "ab" }}{{ trimSuffix "b" "ab" }}',
      'acba',
    ],
    [
      '{{ "a.b" | replaceAll "." "_" }}{{ "foo.bar" | regexReplaceAll "foo([.a-z]+)" "$1" }}',
      'a_b.bar',
    ],
    ['{{ "foo" | regexMatch "^f(o+)$" }}', 'true'],
    [
      '{{ "a,b" | split "," | join "-" }}{{ with "a:1,b:2" | splitToMap "," ":" }}{{ .b }}{{ .c }}{{ end }}',
      'a-b2',
    ],
    ['{{ .motd | indent 2 }}', '  Hello\n  world\n'],
    ['{{ base64Encode "a?>" }}{{ base64URLEncode "a?>" }}{{ base64Decode "aGk=" }}', 'YT8+YT8-hi'],
    ['{{ sha256Hex "" }}', 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'],
    ['{{ md5sum "" }} {{ hmacSHA256Hex "a" "b" | len }}', 'd41d8cd98f00b204e9800998ecf8427e 64'],
  ],
  'lists, maps and numbers': [
    [
      '{{ .hosts | contains "a" }}{{ in .user "n" }}{{ containsAny .hosts .hosts }}',
      'truetruetrue',
    ],
    [
      '{{ containsAll .hosts .hosts }}{{ containsNone .hosts "x" }}{{ containsNotAll .hosts "x" }}',
      'truetruetrue',
    ],
    ['{{ range loop 3 }}{{ . }}{{ end }}{{ range $i := loop 5 8 }}{{ $i }}{{ end }}', '012567'],
    [
      '{{ with "{\\"a/b\\":1,\\"a/c\\":2}" | parseJSON | explodeMap }}{{ . }}{{ end }}',
      'map[a:map[b:1 c:2]]',
    ],
    [
      '{{ mergeMap (parseJSON "{\\"a\\":1}") (parseJSON "{\\"a\\":2,\\"b\\":3}") }}',
      'map[a:1 b:3]',
    ],
    [
      '{{ mergeMapWithOverride (parseJSON "{\\"a\\":1}") (parseJSON "{\\"a\\":2,\\"b\\":3}") }}',
      'map[a:2 b:3]',
    ],
    [
      '{{ add 1 2 }} {{ 5 | subtract 2 }} {{ multiply 2 3 }} {{ 7 | divide 2 }} {{ 7 | modulo 2 }}',
      '3 3 6 3 1',
    ],
    ['{{ divide 2 7.0 }} {{ minimum 1 2 }} {{ maximum 1 2 }} {{ add 1 0.5 }}', '3.5 1 2 1.5'],
    [
      '{{ parseInt "42" }} {{ parseFloat "1.50" }} {{ parseBool "t" }} {{ parseUint "7" }} {{ parseInt "" }}',
      '42 1.5 true 7 0',
    ],
    [
      '{{ scratch.Set "a" 1 }}{{ scratch.SetX "a" 2 }}{{ scratch.Get "a" }}{{ scratch.Key "b" }}',
      '1false',
    ],
    [
      '{{ scratch.MapSet "m" "b" 1 }}{{ scratch.MapSet "m" "a" 2 }}{{ scratch.MapValues "m" }}',
      '[2 1]',
    ],
  ],
  formats: [
    [
      '{{ toJSON .limits }} {{ toJSON .odd }} {{ toUnescapedJSON .odd }}',
      '{"a":{"b":true},"z":1} "\\u003ca\\u0026b\\u003e \\"c\\"" "<a&b> \\"c\\""',
    ],
    ['{{ toJSONPretty .limits }}', '{\n  "a": {\n    "b": true\n  },\n  "z": 1\n}'],
    ['{{ parseJSON "[1000000, 1.0, null]" }}', '[1e+06 1 <nil>]'],
    ['{{ toYAML .limits }}\n{{ toYAML .hosts }}', 'a:\n  b: true\nz: 1\n- a\n- b'],
    [
      '{{ toYAML . }}',
      'a/b: "1"\na/c: "2"\nbig: 1.2345678901234567e+19\nhosts:\n- a\n- b\nlimits:\n  a:\n    b: true\n  z: 1\nmotd: |\n  Hello\n  world\nnone: null\nodd: <a&b> "c"\nport: 5432\nratio: 1.1\nuser: ana\nwords: "yes"\nzero: 0',
    ],
    ['{{ toTOML .limits }}', 'z = 1\n\n[a]\n  b = true'],
    [
      '{{ parseYAML "a: [yes, 0644, 1e3, ~, 2020-01-02]\\nb: &x {c: 1}\\nd: *x" }}',
      'map[a:[true 420 1000 <nil> 2020-01-02] b:map[c:1] d:map[c:1]]',
    ],
  ],
  sprig: [
    [
      '{{ "x" | sprig_default "y" }}{{ "" | sprig_default "y" }}{{ sprig_quote "a" 1 }}',
      'xy"a" "1"',
    ],
    ['{{ sprig_list 1 "a" | sprig_join "-" }}{{ sprig_nindent 2 "a\\nb" }}', '1-a\n  a\n  b'],
    [
      '{{ $d := sprig_dict "a" 1 }}{{ $_ := sprig_set $d "b" 2 }}{{ sprig_keys $d | sprig_sortAlpha }}',
      '[a b]',
    ],
    [
      '{{ sprig_trunc 2 "abc" }}{{ sprig_trunc -2 "abc" }}{{ sprig_substr 0 1 "abc" }}{{ sprig_repeat 2 "x" }}',
      'abbcaxx',
    ],
    [
      '{{ sprig_add 1 "2" }} {{ sprig_div 7 2 }} {{ sprig_addf 0.1 0.2 }} {{ sprig_round 2.345 2 }}',
      '3 3 0.3 2.35',
    ],
    [
      '{{ 86400 | sprig_date "2006-01-02" }} {{ sprig_seq 1 3 }} {{ sprig_ternary "a" "b" true }}',
      '1970-01-02 1 2 3 a',
    ],
    [
      '{{ sprig_snakecase "FirstName" }} {{ sprig_camelcase "http_server" }} {{ sprig_title "a b" }}',
      'first_name HttpServer A B',
    ],
    [
      '{{ sprig_regexReplaceAll "a(.)" "abac" "$1-" }} {{ sprig_b64enc "hi" }} {{ sprig_base "/a/b.c" }}',
      'b-c- aGk= b.c',
    ],
    ['{{ sprig_b32enc "foobar" }}', 'MZXW6YTBOI======'],
    [
      '{{ (sprig_urlParse "https://u@h.com:80/p?q#f").host }} {{ sprig_dig "a" "b" "no" (sprig_dict "a" (sprig_dict "b" 1)) }}',
      'h.com:80 1',
    ],
  ],
};
