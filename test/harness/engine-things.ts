import { generateKeyPairSync } from 'node:crypto';
import type { Given, Owner, Thing } from './thing.ts';

/** Engines besides KV, each mounted under the name of its type. */
export const ENGINES = [
  'awscredentials',
  'azurecredentials',
  'database',
  'directory',
  'gcpcredentials',
  'github',
  'kmip',
  'pki',
  'rabbitmq',
  'serviceaccount',
  'ssh',
  'totp',
  'transit',
] as const;

const items = (...names: string[]) => ({ items: names });
const bytes = Buffer.from('a message');

const ID = '01234567-89ab-cdef-0123-456789abcdef';
let key = '';
/** Generated once, because that takes a tenth of a second. */
export function rsaKey(): string {
  key ||= generateKeyPairSync('rsa', { modulusLength: 2048 })
    .privateKey.export({ type: 'pkcs8', format: 'pem' })
    .toString();
  return key;
}

/** Objects of an owner in these engines: one of each kind. */
export function engineThings(owner: Owner, text: string): readonly Thing[] {
  const name = owner;
  const transit = { mount: 'transit', name };
  const made = { commonName: `${owner}.example`, keyType: 'ec', keyBits: 256 };
  return [
    [
      'transit.createKey',
      { ...transit, type: 'rsa-2048', exportable: true, allowPlaintextBackup: true },
    ],
    ['transit.configureKey', { ...transit, deletionAllowed: true, minEncryptionVersion: 1 }],
    ['transit.encrypt', { ...transit, plaintext: bytes }],
    ['transit.sign', { ...transit, input: bytes }],
    ['transit.backUpKey', transit],
    // Created on first use, which takes seconds.
    ['transit.getWrappingKey', { mount: 'transit' }],
    [
      'pki.generateRoot',
      { mount: 'pki', exported: 'internal', issuerName: name, keyName: name, ...made },
    ],
    ['pki.putRole', { mount: 'pki', name, allowAnyName: true, issuerRef: name, keyType: 'ec' }],
    ['ssh.importIssuer', { mount: 'ssh', issuerName: name, setDefault: true, keyType: 'ed25519' }],
    [
      'ssh.putRole',
      {
        mount: 'ssh',
        role: name,
        keyType: 'ca',
        allowUserCertificates: true,
        allowedUsers: name,
        defaultUser: name,
      },
    ],
    ['kmip.putScope', { mount: 'kmip', scope: name }],
    ['kmip.generateCa', { mount: 'kmip', name, keyType: 'ec', keyBits: 256 }],
    ['kmip.putListener', { mount: 'kmip', name, ca: name, address: `${text}:5696` }],
    ['kmip.putRole', { mount: 'kmip', scope: name, role: name, ca: name, tlsClientKeyBits: 256 }],
    ['kmip.generateCredential', { mount: 'kmip', scope: name, role: name }],
    ['totp.putKey', { mount: 'totp', name, generate: true, accountName: name, issuer: name }],
    [
      'database.putConnection',
      (given) => ({
        mount: 'database',
        name,
        pluginName: 'postgresql-database-plugin',
        pluginVersion: text,
        connectionUrl: `postgresql://127.0.0.1:${given.get('postgres')}/postgres?sslmode=disable`,
        username: `root_${owner}`,
        password: 'any',
        allowedRoles: items(name),
      }),
    ],
    // A role and a static role need different names, so there is only one static role.
    [
      'database.putStaticRole',
      {
        mount: 'database',
        name,
        dbName: name,
        username: `app_${owner}`,
        rotationPeriodMs: 3_600_000,
        rotationStatements: items(`ALTER ROLE "{{name}}" PASSWORD '{{password}}' -- ${text}`),
      },
    ],
    [
      'rabbitmq.putConnection',
      (given) => ({
        mount: 'rabbitmq',
        connectionUri: given.get('broker'),
        username: 'any',
        password: 'any',
      }),
    ],
    [
      'awscredentials.putRoot',
      (given) => ({
        mount: 'awscredentials',
        accessKey: 'any',
        secretKey: 'any',
        iamEndpoint: given.get('aws'),
        stsEndpoint: given.get('aws'),
      }),
    ],
    [
      'awscredentials.putRole',
      {
        mount: 'awscredentials',
        name,
        credentialType: 'assumed_role',
        roleArns: items(`arn:aws:iam::123456789012:role/${owner}`),
        externalId: text,
      },
    ],
    [
      'awscredentials.putStaticRole',
      { mount: 'awscredentials', name, username: owner, rotationPeriodMs: 3_600_000 },
    ],
    [
      'github.configure',
      (given) => ({
        mount: 'github',
        appId: '1',
        installationId: 1,
        privateKey: rsaKey(),
        baseUrl: given.get('cloud'),
      }),
    ],
    [
      'azurecredentials.configure',
      (given) => ({
        mount: 'azurecredentials',
        tenantId: 'any',
        clientId: ID,
        clientSecret: 'any',
        customEndpoint: { entries: { authority: given.get('cloud'), graph: given.get('cloud') } },
      }),
    ],
    ['azurecredentials.putRole', { mount: 'azurecredentials', name, applicationObjectId: ID }],
    [
      'gcpcredentials.configure',
      (given) => ({
        mount: 'gcpcredentials',
        credentials: JSON.stringify({
          type: 'service_account',
          client_email: 'any@example.com',
          private_key_id: 'any',
          private_key: rsaKey(),
          token_uri: `${given.get('cloud')}/token`,
        }),
        customEndpoint: {
          entries: { iam: given.get('cloud'), iamcredentials: given.get('cloud') },
        },
      }),
    ],
    [
      'gcpcredentials.putImpersonatedAccount',
      { mount: 'gcpcredentials', name, serviceAccountEmail: `${owner}@example.com` },
    ],
    [
      'gcpcredentials.putStaticAccount',
      { mount: 'gcpcredentials', name, serviceAccountEmail: `${owner}@example.com` },
    ],
    [
      'gcpcredentials.putRoleset',
      {
        mount: 'gcpcredentials',
        name,
        project: text,
        // A resource of IAM, because only that service has a server in these tests.
        bindings: `resource "//iam.googleapis.com/projects/any/serviceAccounts/${owner}" { roles = ["roles/viewer"] }`,
      },
    ],
    ['github.putRole', { mount: 'github', name, repositories: items(owner) }],
    ['rabbitmq.putRole', { mount: 'rabbitmq', name, tags: text }],
    [
      'serviceaccount.configure',
      (given) => ({
        mount: 'serviceaccount',
        kubernetesHost: given.get('cluster'),
        kubernetesCaCert: given.get('cluster-ca'),
        serviceAccountJwt: given.get('cluster-token'),
      }),
    ],
    [
      'serviceaccount.putRole',
      {
        mount: 'serviceaccount',
        name,
        allowedKubernetesNamespaces: items(name),
        serviceAccountName: name,
        metadata: { entries: { text } },
      },
    ],
  ];
}

/** Request fields that aren't in the path. */
export function engineRequests(): readonly Thing[] {
  const sealed = (given: Given) => ({ ciphertext: given.get('transit.encrypt.ciphertext') });
  const signed = (given: Given) => ({
    input: bytes,
    signature: given.get('transit.sign.signature'),
  });
  return [
    ['transit.createKey', { type: 'aes256-gcm96' }],
    ['transit.decrypt', sealed],
    ['transit.rewrap', sealed],
    ['transit.verify', signed],
    ['transit.hmac', { input: bytes }],
    ['transit.dataKey', { form: 'plaintext', bits: 128 }],
    ['transit.exportKey', { part: 'signing-key' }],
    ['transit.trimKey', { minAvailableVersion: 1 }],
    [
      'transit.restoreKey',
      (given) => ({ backup: given.get('transit.backUpKey.backup'), force: true }),
    ],
    [
      'pki.generateIntermediate',
      { exported: 'internal', commonName: 'below.example', keyType: 'ec' },
    ],
    ['pki.generateKey', { exported: 'internal', keyType: 'ec' }],
    ['pki.issue', { commonName: 'a.example' }],
    ['ssh.renameIssuer', { issuerName: 'another' }],
    ['ssh.issue', { keyType: 'ed25519' }],
    // The default type takes half a second each time.
    ['ssh.putAuthority', { keyType: 'ed25519' }],
    ['totp.checkCode', { code: '123456' }],
    ['ssh.sign', { publicKey: PUBLIC_KEY, validPrincipals: items() }],
  ];
}

const PUBLIC_KEY =
  'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ5PzH1lOeKQ0H3S9bOGl0p1v5cIqXgkP4mXnR2pQ0yB somebody';
