/**
 * Generates the bodies of templates. In them, `$d` is the secret's data, and ID is the folder of the case's secrets.
 * Calls are drawn from our tables of functions, with arguments of the declared kinds, so a new function is covered.
 */
import fc, { type Arbitrary } from 'fast-check';
import { environmentFunctions } from '../../../../src/delivery/templates/functions/environment.ts';
import { helpers } from '../../../../src/delivery/templates/functions/helpers.ts';
import { builtIns } from '../../../../src/formats/go-template/built-ins.ts';
import { GoFunction } from '../../../../src/formats/go-template/go-function.ts';
import { texts } from './secrets.ts';

export interface Body {
  /** The function or the construct that it tries. */
  readonly label: string;
  readonly text: string;
}

type Text = Arbitrary<string>;

/** Chooses a word. Each extra blank adds an empty one. */
const words = (all: string): Text => fc.constantFrom(...all.split(' '));
const quoted = (...all: string[]): Text =>
  fc.constantFrom(...all.map((one) => JSON.stringify(one)));
/** Joins generated parts like a template literal. */
const join = (fixed: TemplateStringsArray, ...parts: Text[]): Text =>
  fc.tuple(...parts).map((drawn) => String.raw({ raw: fixed }, ...drawn));

const literal = texts.map((one) => JSON.stringify(one));
const storedText = words('$d.text1 $d.text2 $d.text3');
const text = fc.oneof(storedText, storedText, literal, quoted('', ',', ' ', 'a', '=', 'SITE'));
const count = words('0 1 2 3 4 5 7 10 -1 -3');
const float = words('0.5 1.0 2.5 -2.5 0.1 1e3 1e21 1e-7 123456789.125');
const bool = words('true false $d.flag');
const number = fc.oneof(
  count,
  count,
  float,
  words("$d.number1 $d.number2 0x1F 'a' 9223372036854775807"),
);
const list = fc.oneof(
  words('$d.texts $d.list'),
  join`(split "," ${text})`,
  join`(sprig_list ${number} ${text} ${number})`,
);
// A copy, because Vault's agent shares a map between the templates that change it.
const map = join`(sprig_deepCopy ${words('$d.flat $d.map')})`;
const value = fc.oneof(
  text,
  text,
  number,
  number,
  bool,
  list,
  map,
  words('$d.none $d.missing $d.map.a'),
);
const pair = join`(sprig_dict "a" ${fc.oneof(value, words('false 0 "" $d.none'))})`;
const KINDS = { text, count, int: count, float, bool, list, texts: list, map, value };

const expression = quoted(
  '^a',
  '\\d+',
  '(?i)[a-z]+',
  '(\\w)(\\w)',
  '(?P<n>\\pL)',
  '\\s*',
  '.',
  '',
  '$',
  '(?m)^',
  '\\b',
  '(',
);
const replacement = quoted('', '-', '<$1>', '${1}x', '$1x', '$n', '$$', '$');
const layout = quoted(
  '2006-01-02',
  'Mon Jan _2 3:04:05.000PM MST 06',
  'January 2 002 15h -07:00',
  'Z0700',
);
const seconds = words('0 1709200800 -1 951782400');
const numbers = fc
  .array(fc.oneof(number, number, text), { minLength: 1, maxLength: 3 })
  .map((all) => all.join(' '));
const alike = fc.oneof(join`${text} ${text}`, join`${number} ${number}`, join`${value} ${value}`);
const verb = join`%${words('   - + # 0 +0 -#')}${words('   1 6 12')}${words('   .0 .2')}${words('s s v v v q d d x X f g e t c U o b T')}`;
const format = fc.array(fc.oneof(verb, verb, words('%% - %[1]v %[2]s')), {
  minLength: 1,
  maxLength: 2,
});

/** The arguments of functions whose declaration doesn't say which ones make sense. */
const ARGUMENTS: readonly (readonly [RegExp, Text])[] = [
  [/^regexReplaceAll$/, join`${expression} ${replacement} ${text}`],
  [/_(?:mustR|r)egexReplaceAll/, join`${expression} ${text} ${replacement}`],
  [/egex(?:FindAll|Split)$/, join`${expression} ${text} ${count}`],
  [/egex(?:Match|Find)$/, join`${expression} ${text}`],
  [/^sprig_date$/, join`${layout} ${seconds}`],
  [/_date(?:_in_z|InZ)one$/, join`${layout} ${seconds} "UTC"`],
  [/^sprig_htmlDate$/, seconds],
  [/^sprig_htmlDateInZone$/, join`${seconds} "UTC"`],
  [/^sprig_seq$/, join`${count} ${words(' 1 2 -1')} ${words(' 5 -4')}`],
  [/^sprig_dig$/, join`${quoted('a', 'b')} ${words(' "a"')} ${text} ${map}`],
  [/[mM]erge|^sprig_keys$/, fc.oneof(join`${map} ${map}`, join`${pair} ${pair}`)],
  [/^sprig_pluck$/, join`${quoted('a', 'b')} ${map} ${map}`],
  [/^sprig_(?:mustH|h)as$/, join`${value} ${list}`],
  [/^sprig_concat$/, join`${list} ${list}`],
  [/^sprig_urlJoin$/, join`(sprig_urlParse ${text})`],
  [/^sprig_(?:add|sub|mul|div|max|min)f?$/, numbers],
  [/^(?:add|subtract|multiply|divide|modulo|minimum|maximum)$/, join`${number} ${number}`],
  [/^(?:eq|ne|lt|le|gt|ge)$/, alike],
  [/^index$/, fc.oneof(join`${list} ${count}`, join`${map} ${text}`, join`${value} ${value}`)],
  [
    /^printf$/,
    format.chain(
      (parts) =>
        join`"${fc.constant(parts.join(''))}" ${fc.tuple(...parts.map(() => value)).map((all) => all.join(' '))}`,
    ),
  ],
];
/** These return the time, a random value or the machine's variables, so two runs never agree. */
const UNREPEATABLE = /^timestamp$|^sprig_(?:rand|uuid|now|ago|unixEpoch)|date_?modify$/i;
/** Go returns these in a random order. */
const UNORDERED = /^sprig_(?:keys|values)$/;
/** Their deliberate differences are recognised by the result, so it is not piped on. */
const UNPIPED = /^(?:printf|toTOML|sprig_(?:typeOf|duration.*))$/;
const FREQUENT = /^(?:printf|to(?:JSON|YAML|TOML)|parse(?:JSON|YAML))$|case$|[mM]erge|_url/;

const calls = Object.entries({ ...builtIns, ...helpers(Date.now), ...environmentFunctions({}) })
  .filter(([name]) => !UNREPEATABLE.test(name))
  .map(([name, declared]) => {
    if (!(declared instanceof GoFunction)) throw new Error(`${name} declares no arguments`);
    const parts = declared.takes.map(({ kind, mark }) =>
      mark === ''
        ? KINDS[kind]
        : fc.array(KINDS[kind], { maxLength: mark === '?' ? 1 : 3 }).map((all) => all.join(' ')),
    );
    const own = ARGUMENTS.find(([names]) => names.test(name))?.[1];
    const arbitrary = (own ?? fc.tuple(...parts).map((all) => all.join(' '))).map(
      (values): Body => {
        const call = `${name} ${values}`;
        return { label: name, text: UNORDERED.test(name) ? `${call} | sprig_sortAlpha` : call };
      },
    );
    return { arbitrary, weight: FREQUENT.test(name) ? 6 : 1 };
  });

const stage = fc.oneof(
  fc.constant(''),
  join` | ${words('toJSON toJSON toJSONPretty toYAML len toUpper base64Encode sprig_quote print')}`,
);
const call = fc.tuple(fc.oneof(...calls), stage).map(([{ label, text: own }, next]): Body => {
  // Go's `loop` returns a channel.
  return {
    label,
    text:
      label === 'loop'
        ? `{{ range ${own} }}{{ . }},{{ end }}`
        : `{{ ${own}${UNPIPED.test(label) ? '' : next} }}`,
  };
});

const action = (inside: Text | string): Text =>
  join`${fc.constantFrom('{{', '{{ ', '{{- ', '{{-\n')}${typeof inside === 'string' ? fc.constant(inside) : inside}${fc.constantFrom('}}', ' }}', ' -}}', '\t-}}')}`;
const plain = fc.constantFrom('', ' ', '\n', '\r\n', ' \t\n ', 'a = ', 'é\u00a0', '}', '-');
const operand = fc.oneof(value, words('$v $v $v.a'));
const END = action('end');

function nodes(depth: number): Text {
  const leaf = fc.oneof(
    plain,
    action(operand),
    action(join`$v ${words(':= =')} ${operand}`),
    action(join`${words('and or')} ${operand} ${operand}`),
    action(join`template "part" ${operand}`),
    action(join`executeTemplate "part" ${operand}`),
    action(join`scratch.${words('Set SetX')} "k" ${operand}`),
    action(join`scratch.${words('MapSet MapSetX')} "m" ${text} ${operand}`),
    action(join`scratch.${words('Get Key MapValues')} ${quoted('k', 'm')}`),
    fc.constantFrom('{{/* a\nb */}}', '{{- /* a */ -}}'),
  );
  const some = (node: Text) =>
    fc.array(join`${plain}${node}`, { minLength: 1, maxLength: 2 }).map((all) => all.join(''));
  if (depth === 0) return some(leaf);
  const inner = nodes(depth - 1);
  const otherwise = fc.oneof(fc.constant(''), join`${action('else')}${inner}`);
  const leap = fc.oneof(
    fc.constant(''),
    join`{{ if . }}${action(words('break continue'))}{{ end }}`,
  );
  const items = fc.oneof(
    list,
    map,
    operand.filter((one) => !/^(?:\d{4}|\$v$)/.test(one)),
  );
  return some(
    fc.oneof(
      leaf,
      join`${action(join`if ${operand}`)}${inner}${action(join`else if ${operand}`)}${inner}${otherwise}${END}`,
      join`${action(join`with ${operand}`)}${action('.')}${inner}${otherwise}${END}`,
      join`${action(join`range ${items}`)}${action('.')}${leap}${inner}${otherwise}${END}`,
      join`${action(join`range $k, $v := ${items}`)}{{ $k }}=${inner}${END}`,
    ),
  );
}

const kv = words('kv-shared kv2-shared');
const listing = fc.oneof(
  join`{{ secrets "${words('kv-shared kv2-shared kv2-shared/metadata')}/ID${words(' / /none /folder/')}"${stage} }}`,
  kv.map(
    (mount) =>
      `{{ range secrets "${mount}/ID" }}{{ if not (sprig_hasSuffix "/" .) }}{{ with secret (print "${mount}/ID/" .) }}{{ len .Data }}{{ end }}{{ end }}{{ end }}`,
  ),
);
const response = join`{{ $s.${words('LeaseID LeaseDuration Renewable Warnings Auth WrapInfo Data.metadata.version Data.metadata.destroyed Data.metadata.custom_metadata Data.data.older Data.data.older data')}${stage} }}`;

const request = join`${fc.constantFrom('"pki-shared/issue/any"', '"/pki-shared/issue/any"', '"pki-shared/sign/any" (print "csr=" (env "CSR"))')} "common_name=${words('a.ID.example *.ID.example')}" ${fc
  .subarray([
    '"alt_names=b.example,c.example"',
    '"ip_sans=127.0.0.1,::1"',
    '" ttl = 2h "',
    '"uri_sans=spiffe://example/a?b=c"',
    '"private_key_format=pkcs8"',
    '"format=pem_bundle"',
    '"remove_roots_from_chain=true"',
  ])
  .map((all) => all.join(' '))}`;
const certificate = fc.oneof(
  join`{{ with pkiCert ${request} }}{{ .Cert }}{{ ${words('.Key .Data.Key')} }}|{{ ${words('.CA .Data.CA')} }}|{{ range .CAChain }}{{ . }}{{ end }}{{ end }}`,
  join`{{ with secret ${request} }}{{ .Data.certificate }}{{ with .Data.private_key }}{{ . }}{{ end }}|{{ .Data.issuing_ca }}|{{ range .Data.ca_chain }}{{ . }}{{ end }}{{ end }}`,
);

const labelled = (label: string, body: Text, weight: number) => ({
  arbitrary: body.map((one): Body => ({ label, text: one })),
  weight,
});

export const bodies: Arbitrary<Body> = fc.oneof(
  { arbitrary: call, weight: 80 },
  labelled('blocks', nodes(2), 15),
  labelled('response', response, 2),
  labelled('secrets', listing, 2),
  labelled('certificate', certificate, 1),
);
