import { parseExactly, stringifyExactly } from '../../../../src/lib/index.ts';
import type { Deliberate } from '../../search/index.ts';

export const deliberate: readonly Deliberate[] = [
  {
    request: 'A template prints a key that is missing or null',
    vault: 'writes `<no value>`',
    ours: 'keeps the last file, unless `error_on_missing_key = false`',
    why: 'a program would take that text for a password',
    matches: ({ direction, message, about }) =>
      direction === 'we refuse' &&
      about.isStrict !== false &&
      /has no (?:key|value)| is missing$/.test(message),
  },
  {
    request: 'A template reads `1.10` or a number beyond 2^53 from KV 2',
    vault: 'rounds it',
    ours: 'keeps its digits',
    why: 'an id or a version must not change',
    matches: ({ about: { isVersioned, data } }) =>
      isVersioned === true &&
      stringifyExactly(parseExactly(data)) !== JSON.stringify(JSON.parse(data)),
  },
  {
    request:
      "A template passes a number, a list, a map or null in another of Go's types than the function declares",
    vault: 'fails, or takes it for 0',
    ours: 'uses its value',
    why: 'the value is the same, and a secret cannot choose its type',
    matches: ({ direction, label, vault, vaultMessage }) =>
      direction === 'we allow'
        ? OTHER_TYPE.some((pattern) => pattern.test(vaultMessage))
        : label.startsWith('sprig_duration') && vault === '0s',
  },
  {
    request: "`toEnvValue`, and sprig's functions for dates and variables",
    vault: 'has none of them',
    ours: 'has them',
    why: 'they read nothing that `env` and `timestamp` cannot read',
    matches: ({ vaultMessage }) =>
      /^function "(?:toEnvValue|sprig_(?:env|expandenv|date\w*|htmlDate\w*))" not/.test(
        vaultMessage,
      ),
  },
  {
    request: '`format=pem_bundle` with `private_key_format` or `remove_roots_from_chain`',
    vault: 'ignores these for the bundle',
    ours: 'applies them',
    why: 'the bundle has what was requested',
    matches: ({ direction, about, ours, vault }) => {
      const bare = (text: string) =>
        text.replaceAll('EC PRIVATE', 'PRIVATE').replace(/\n<CN=CA .*?>(?=[<|])/, '');
      return (
        direction === 'other result' &&
        /(?=.*pem_bundle)(?=.*(?:pkcs8|remove_roots))/.test(about.text) &&
        bare(ours) === bare(vault)
      );
    },
  },
  {
    request: 'A strict template reads an empty `ca_chain`',
    vault: 'fails, because it leaves the field out',
    ours: 'gets an empty list',
    why: 'the chain is the same',
    matches: ({ vaultMessage }) => vaultMessage === 'map has no entry for key "ca_chain"',
  },
  {
    request: 'A template prints the type of a list from `split`',
    vault: '`[]string`',
    ours: '`[]interface {}`',
    why: 'all lists have one type, and their items are the same',
    matches: ({ direction, ours, vault }) =>
      direction === 'other result' &&
      String(vault).replaceAll('[]string', '[]interface {}') === ours,
  },
  {
    request: '`toTOML` of an inline table that ends with null',
    vault: 'leaves a comma at its end',
    ours: 'writes none',
    why: 'TOML 1.0 forbids that comma',
    matches: ({ label, ours, vault }) =>
      label === 'toTOML' && String(vault).replaceAll(', }', '}') === ours,
  },
  {
    request: 'A template looks up a key in a null item of a range, or quotes an absent `.Auth`',
    vault: 'fails, or writes `"<nil>"`',
    ours: 'treats it like any other null',
    why: 'printing the key still fails by default',
    matches: ({ about, vault, vaultMessage }) =>
      (/range/.test(about.text) && vaultMessage.startsWith('nil pointer evaluating interface')) ||
      (/\$s\.(?:Auth|WrapInfo) /.test(about.text) && vault === '"<nil>"'),
  },
  {
    request: "Letters outside of ASCII in sprig's `wrap`, `nospace` or `initials`",
    vault: 'works on bytes, and garbles them',
    ours: 'keeps them whole',
    why: 'the file stays valid text',
    matches: ({ direction, label, about }) =>
      direction === 'other result' &&
      /^sprig_(?:wrap|nospace|initials)/.test(label) &&
      /[\u0080-\uffff]/.test(about.text + about.data),
  },
  {
    request: '`printf` with `%x` or `%b` for a fraction, or `parseYAML` with unusual line breaks',
    vault: 'uses a binary exponent, or the rules of YAML 1.1',
    ours: 'keeps the last file',
    why: 'no program gets another text than from Vault',
    matches: ({ direction, message }) =>
      direction === 'we refuse' &&
      /takes no fractions|versions of YAML read differently/.test(message),
  },
  {
    request:
      "An invalid value for sprig's `fromJson`, `b64dec`, `regexMatch`, `chunk` or `duration`",
    vault: 'writes nothing, a wrong value or the error into the file',
    ours: 'keeps the last file',
    why: 'a program would use that as its secret',
    matches: ({ direction, message }) =>
      direction === 'we refuse' &&
      /^sprig_(?:(?:fromJson|b64dec|regexMatch): the (?:text|regular expression) is not|(?:mustC|c)hunk: the chunk size|duration: the duration is too long)/.test(
        message,
      ),
  },
];

const OTHER_TYPE = [
  /^wrong type for value; expected \[\].*; got \[\]/,
  /^wrong type for value; expected (?:string|int\d*|float64); got json\.Number$/,
  /^wrong type for value; expected (?:int\d*|float64); got (?:int\d*|float64)$/,
  /unknown type for .* \(json\.Number\)$/,
  /incompatible types for comparison: (?:(?:int\d*|float64|json\.Number)(?: and |$)){2}/,
  /unsupported type: map\[interface \{\}\]/,
  /calling (?:in|contains\w*|sprig_\w+Copy): reflect: .* on zero Value$/,
];
