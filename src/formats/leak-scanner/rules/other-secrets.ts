import type { FoundText, Rule } from './rule.ts';
import { isMixed, isPlaceholder, looksRandom } from './strength.ts';

/** Names in front of a value that show that it is a secret. */
const NAMES = [
  'password',
  'passwd',
  'passphrase',
  'pwd',
  'secret',
  'token',
  'api_key',
  'api-key',
  'apikey',
  'access_key',
  'access-key',
  'accesskey',
  'auth_key',
  'authkey',
  'private_key',
  'privatekey',
  'credential',
];

/**
 * The beginnings of encrypted values that people commit on purpose: SOPS and Jasypt, Vault's transit engine, Spring
 * Cloud Config, and Ansible. A SealedSecret begins with the length of its RSA part, which is 256 or 512 bytes.
 */
const CIPHERTEXT =
  /^(?:ENC[[(]|vault:v\d+:|\{cipher\}|\$ANSIBLE_VAULT;|A[Qg][A-D][A-Za-z0-9+/]{253})/;

/**
 * Text between a name and a value that are separate fields, as in Kubernetes (`name: X`, `value: Y`), task definitions
 * of ECS, and the settings of .NET (`<add key="X" value="Y"/>`) and Hadoop (`<name>X</name><value>Y</value>`).
 */
const SEPARATED =
  String.raw`(?:\s{1,8}[\w:]{1,40}="[^"\n]{0,80}"){0,2}[,:;]?\s{0,80}(?:(?:</[\w:]{1,20})?>\s{0,80}<)?` +
  String.raw`(?:\\{0,2}["'])?(?:parameter)?value(?:\\{0,2}["'])?\s{0,8}(?:=>|[=:>])\s{0,8}`;
/** Text between a name and its value: the rest of the name, quotes, and the sign of an assignment. */
const ASSIGNMENT = String.raw`[\w.-]{0,40}(?:\\{0,2}["'\`\]]){0,2}(?:${SEPARATED}|\s{0,8}(?:=>|:=|[=:>])\s{0,8}|\s{1,4})`;
const VALUE = String.raw`(?:\\{0,2}"(?<double>[^"\\\n]{8,256})\\{0,2}"|'(?<single>[^'\n]{8,256})'|\`(?<tick>[^\`\n]{8,256})\`|(?<secret>[^\s"'\`,;(){}[\]<>|\\]{12,256}))`;
const names = NAMES.join('|');
/** The rest of a line of PEM, which contains a short name such as "pwd" by chance. */
const END_OF_BASE64 = String.raw`[a-z\d]{0,40}(?=\r?\n)(?<=[a-z\d+/]{64})`;
/** Options of a command before the one with the secret. */
const OPTIONS = String.raw`\s(?:[^\n|;&]{0,400}?\s)?`;

/** Secrets without a recognizable form. They are found by the text beside them. */
export const otherSecrets: readonly Rule[] = [
  {
    id: 'private-key',
    about: 'an unencrypted private key',
    keywords: ['-----begin'],
    pattern:
      /-----BEGIN (?!ENCRYPTED)(?:[A-Z0-9]{2,12} ){0,3}PRIVATE KEY(?: BLOCK)?-----(?<secret>(?:[^-]|-(?!----)){64,16384})/,
    isReal: ({ secret }) =>
      !/ENCRYPTED|\.\.\./.test(secret) &&
      /[A-Za-z0-9+/]{40}/.test(secret) &&
      new Set(secret.slice(0, 400)).size > 24,
    isKnownForm: true,
  },
  {
    id: 'aws-secret-key',
    about: 'an AWS secret access key',
    keywords: ['secret'],
    pattern:
      /secret[_-]?(?:access)?[_-]?key["'\]]{0,2}[\s:=>,]{1,8}["']?(?<secret>[A-Za-z0-9/+]{40})(?![A-Za-z0-9/+=])/i,
    isReal: isRandom,
    isKnownForm: false,
  },
  {
    id: 'url-password',
    about: 'a password in a URL',
    keywords: ['://'],
    pattern: /:\/\/(?<user>[^\s:/@"'`]{0,128}):(?<secret>[^\s:/@"'`<>]{6,256})@/,
    isReal: (found) => found.secret !== found.groups['user'] && isPassword(found),
    isKnownForm: false,
  },
  {
    id: 'jwt',
    about: 'a signed token (JWT) that has not expired',
    keywords: ['eyj'],
    pattern: /eyJ[\w-]{10,2000}\.(?<claims>eyJ[\w-]{10,8000})\.[\w-]{20,1400}/,
    isReal: isUnexpiredJwt,
    isKnownForm: true,
  },
  {
    id: 'basic-login',
    about: 'a user name and password in base64',
    // Basic credentials occur in headers, and in the file that "docker login" writes.
    keywords: ['basic ', '"auth"'],
    pattern: /(?:basic |"auth"\s{0,8}:\s{0,8}")(?<secret>[A-Za-z0-9+/]{12,400}={0,2})/i,
    isReal: ({ secret }) => {
      const [, password = ''] = /^[\w.@-]+:([!-~]+)$/.exec(fromBase64(secret)) ?? [];
      return isPassword({ secret: password });
    },
    isKnownForm: false,
  },
  {
    id: 'command-password',
    about: 'a password in a command',
    keywords: ['curl', 'docker', 'mysql', 'mariadb', 'sshpass', 'redis-cli'],
    pattern: new RegExp(
      `(?:curl${OPTIONS}(?:-u|--user)[ =]{0,2}["']?[\\w.@+-]{1,64}:` +
        `|(?:mysql|mariadb)[\\w-]{0,10}${OPTIONS}-p["']?` +
        `|docker login${OPTIONS}-p ["']?` +
        `|sshpass${OPTIONS}-p ?["']?|redis-cli${OPTIONS}-a ["']?)(?<secret>[^\\s"'\`]{8,256})`,
    ),
    isReal: isPassword,
    isKnownForm: false,
  },
  {
    id: 'terraform-default',
    about: 'a value whose name suggests a secret',
    keywords: ['variable'],
    pattern: new RegExp(
      `variable\\s{1,4}"[\\w-]{0,40}(?:${names})[\\w-]{0,40}"\\s{0,4}\\{[^}]{0,400}?default\\s{0,40}=\\s{0,8}"(?<secret>[^"\\n]{8,256})"`,
      'i',
    ),
    isReal: isPassword,
    isKnownForm: false,
  },
  {
    id: 'bearer-token',
    about: 'a token in an HTTP header',
    keywords: ['bearer '],
    pattern: /bearer (?<secret>[\w.~+/-]{20,2000}={0,2})/i,
    isReal: (found) => !found.secret.startsWith('eyJ') && isRandom(found),
    isKnownForm: false,
  },
  {
    id: 'named-secret',
    about: 'a value whose name suggests a secret',
    keywords: NAMES,
    // The public key token of a .NET assembly is a part of its name, and not secret.
    pattern: new RegExp(
      `(?<!checksum/|hash[_-]|digest[_-]|publickey)(?<name>${names})(?!${END_OF_BASE64})${ASSIGNMENT}${VALUE}`,
      'i',
    ),
    isReal(found) {
      const isForPeople = /^pass|^pwd/i.test(found.groups['name'] ?? '');
      return isForPeople ? isPassword(found) : isRandom(found);
    },
    isKnownForm: false,
  },
];

/** Function calls, references and paths, which are not secrets. */
const CODE =
  /^[\w$.]+\(|\s|^[.~]|^\/[\w.-]*\/|^\w+(?:\.\w+)+$|^(?:https?|file|s3|arn|urn|sha\d+|projects)[:/-]/i;

function isRandom({ secret }: Pick<FoundText, 'secret'>): boolean {
  return (
    secret.length >= 12 &&
    !CODE.test(secret) &&
    !isCiphertext(secret) &&
    !isPlaceholder(secret) &&
    looksRandom(secret)
  );
}

/** Whether a value is a secret if its place says that it is one. */
export function isPassword(found: Pick<FoundText, 'secret'>): boolean {
  const { secret } = found;
  if (isRandom(found)) return true;
  return (
    secret.length >= 8 &&
    !/\s/.test(secret) &&
    !CODE.test(secret) &&
    !isCiphertext(secret) &&
    !isPlaceholder(secret) &&
    isMixed(secret)
  );
}

function isUnexpiredJwt({ groups, nowMs }: FoundText): boolean {
  try {
    const claims = JSON.parse(fromBase64(groups['claims'] ?? '')) as Record<string, unknown>;
    const endMs = typeof claims['exp'] === 'number' ? claims['exp'] * 1000 : Infinity;
    // The sample token of jwt.io, which everybody copies, is not a secret.
    return endMs > nowMs && claims['sub'] !== '1234567890';
  } catch {
    return false;
  }
}

/** Decodes base64 in either alphabet. */
function fromBase64(text: string): string {
  return Buffer.from(text, 'base64').toString('latin1');
}

/** Whether a text is encrypted, so that it can be public. Long texts may be cut after 256 characters. */
function isCiphertext(text: string): boolean {
  return CIPHERTEXT.test(text);
}
