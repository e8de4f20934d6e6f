import type { Payload, Random } from '../../../src/lib/index.ts';
import type { FieldSpec, SettingKind } from '../../../src/vault/index.ts';
import { isDuration } from '../../../src/vault/plugin/messages/http-names.ts';

/** Fields that decide where the vault connects or listens, or make it use its machine's identity. They never vary. */
export const REACHES_OUT =
  /url|uri$|host|endpoint|server$|servers|addr|^port$|resolve|region$|^cloud$|^environment$|identity$|credentialSource|LocalCa|^useJwks$|^provider$|^pluginName$/i;

/** A text varies only if it has choices or is listed here, so a new address field is safe by default. */
// biome-ignore format: a row each
const TEXTS: readonly (readonly [RegExp, readonly string[]])[] = [
  [/Cidrs?$|cidrList$/i, ['127.0.0.0/8', '127.0.0.1/32', '127.0.0.2']],
  [/^policy$/, ['path "b" { capabilities = ["list"] }\n', 'length = 30\nrule "charset" { charset = "xyz" }']],
  [/^tokenType$/, ['service', 'batch', 'default']],
  [/^rotationSchedule$/, ['0 3 * * SAT']],
  [/^tlsM..Version$/, ['tls12', 'tls13']],
  [/^listingVisibility$/, ['unauth', 'hidden']],
  [/^algorithm$/, ['ES384', 'SHA256']],
  [/^keyType$/, ['ec', 'ed25519', 'ecdsa-p384']],
  [/^(?:boundClaims|claimMappings|template)$/, ['{"team":"a"}', '{ "b": "c", "a": "d" }']],
  [/^(?:passwordPolicy|issuerRef|scopesSupported|assignments)$/, ['sample']],
  [/^email$/, ['a@example.com']],
  [/^allowedDomains$|^domains$/, ['a.sample.example', 'B.sample.example']],
  [/policies|metadata$|description|displayName|^owner$|audiences?$|Claim$|Statements$|Headers$|RequestKeys$|ResponseKeys$|tags$|Labels$|Annotations$|Extensions$|Options$|Suffix$|Template$|Scopes$|attr$/i, ['alpha', 'Beta', 'gamma-3']],
  [/^bound|^allowed(?:.*Names|Users|.*Ids|Roles|Entity|Org)|^(?:ou|country|locality|groups|values|exempt|entityIds|groupIds|externalId|repositories|outageRoles|roleName|args)$/, ['alpha', 'Beta', 'gamma-3']],
];
const DURATIONS_MS = [0, 30_000, 600_000, 7_200_000, 259_200_000];
const NUMBERS = [0, 1, 3, 8, 60, 384];

/** Changes of one field each, in random order. The vault may refuse any of them. */
export function variationsOf({ fields }: SettingKind, random: Random): readonly Payload[] {
  const all = Object.entries(fields)
    .filter(([name]) => !REACHES_OUT.test(name))
    .flatMap(([name, field]) => candidates(name, field).map((value) => ({ [name]: value })));
  return all
    .map((change) => ({ change, rank: random.below(2 ** 32) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ change }) => change);
}

/** The type of a field's value, without the message that makes a list or map optional. */
export function plainType({ type }: FieldSpec): FieldSpec['type'] {
  if (typeof type !== 'object' || !('message' in type)) return type;
  return (type.message['items'] ?? type.message['entries'])?.type ?? type;
}

function candidates(name: string, field: FieldSpec): readonly unknown[] {
  const type = plainType(field);
  if (type === 'bool') return [true, false];
  if (type === 'uint32' || type === 'uint64') return isDuration(name) ? DURATIONS_MS : NUMBERS;
  const texts = field.choices ?? TEXTS.find(([names]) => names.test(name))?.[1];
  if (texts === undefined) return [];
  if (type === 'string') return ['', ...texts];
  const lists = [[], texts.slice(0, 1), texts.toReversed()];
  if (type === 'map') return lists.map((keys) => Object.fromEntries(keys.map((key) => [key, key])));
  return typeof type === 'object' && 'list' in type && type.list === 'string' ? lists : [];
}
