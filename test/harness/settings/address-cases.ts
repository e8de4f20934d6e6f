/** For each field of a setting that declares an `address`: how to write it, and what makes the node connect to it. */
import { type Payload, systemClock } from '../../../src/lib/index.ts';
import { healthGate } from '../../../src/plugins/account-rotation/index.ts';
import { dnsZone } from '../../../src/plugins/engines/acme/dns/providers.ts';
import { zones } from '../../../src/plugins/engines/acme/records.ts';
import { acmeConfig } from '../../../src/plugins/engines/pki/acme/acme-config.ts';
import { Outside, outsideDefaults } from '../../../src/plugins/engines/pki/acme/outside.ts';
import { type MountRef, type StorageView } from '../../../src/vault/index.ts';
import { issue } from '../certificates.ts';
import { ISSUER } from '../signed-agents.ts';
import { CREDENTIAL, type SampleServers } from './sample-servers.ts';

/** Where a listener is, in one spelling. An IPv6 address has brackets. */
export interface Target {
  readonly host: string;
  readonly port: number;
  /** The path of a Unix socket, with the name that PostgreSQL gives it for `port`. */
  readonly socket: string;
}

export interface Use {
  /** Sends a request to the case's mount, and ignores a refusal. */
  call(operation: string, request?: Payload, options?: object): Promise<unknown>;
  /** Creates the sample of another kind in the case's mount. */
  sample(operation: string, values?: Payload): Promise<unknown>;
  /** Reads from the case's mount, for settings that only a background job uses, after many other steps. */
  read<T>(read: (c: { readonly storage: StorageView; readonly mount: MountRef }) => T): T;
  readonly mount: () => MountRef;
  readonly values: Payload;
}

export interface AddressCase {
  readonly operation: string;
  readonly field: string;
  /** One entry for each form that the driver accepts. It returns the values that replace those of the sample. */
  readonly forms: readonly ((to: Target, servers: SampleServers) => Payload)[];
  /** Absent if the write connects. */
  readonly use?: (c: Use) => Promise<unknown>;
}

const at = ({ host, port }: Target) => `${host}:${port}`;
const https = (to: Target) => `https://${at(to)}`;
const bare = ({ host }: Target) => host.replace(/^\[|\]$/g, '');
const folder = ({ socket }: Target) => socket.slice(0, socket.lastIndexOf('/'));
const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
const signed = (iss: string) =>
  `${part({ alg: 'RS256', kid: 'k' })}.${part({ iss, sub: 'any', ver: '2.0' })}.AAAA`;
const stranger = { token: undefined };
const named = { name: 'sample' };
const ca = await issue({ name: 'CN=CA', isCa: true }, Date.now());
const client = await issue({ name: 'CN=web', by: ca }, Date.now());

/** A field that takes a URL. */
function url(
  operation: string,
  field: string,
  use?: AddressCase['use'],
  others: (servers: SampleServers) => Payload = () => ({}),
): AddressCase {
  const forms = [
    (to: Target, servers: SampleServers) => ({ ...others(servers), [field]: https(to) }),
  ];
  return { operation, field, forms, ...(use && { use }) };
}

/** A map of a cloud's servers. All but the named one are mocks. */
function endpoints(
  operation: string,
  all: readonly string[],
  name: string,
  use: NonNullable<AddressCase['use']>,
): AddressCase {
  const form = (to: Target, { cloud }: SampleServers) => ({
    customEndpoint: Object.fromEntries(all.map((one) => [one, one === name ? https(to) : cloud])),
  });
  return { operation, field: 'customEndpoint', forms: [form], use };
}

const login =
  (type: string, iss = ISSUER, role: Payload = {}) =>
  async (c: Use) => {
    await c.sample(`${type}.putRole`, role);
    await c.call(`${type}.login`, { role: 'sample', jwt: signed(iss) }, stranger);
  };

const rotateRoot = (type: string) => (c: Use) =>
  c.call(`${type}.rotateRoot`, type === 'database' ? named : {});

function databaseCases(): readonly AddressCase[] {
  const of = (driver: string, ...urls: readonly ((to: Target) => string)[]) =>
    urls.map((text) => (to: Target) => ({
      pluginName: `${driver}-database-plugin`,
      connectionUrl: text(to),
    }));
  const redis = { pluginName: 'redis-database-plugin', connectionUrl: '' };
  const common = { operation: 'database.putConnection', use: rotateRoot('database') };
  const user = '{{username}}:{{password}}@';
  return [
    {
      ...common,
      field: 'connectionUrl',
      forms: [
        ...of(
          'postgresql',
          (to) => `postgresql://${user}${at(to)}/any`,
          (to) => `postgres://127.0.0.1:${to.port},${at(to)}/any`,
          (to) => `postgresql:///any?host=${bare(to)}&port=${to.port}`,
          (to) => `host=${bare(to)} port=${to.port} dbname=any`,
          (to) => `host=${folder(to)} port=${to.port} dbname=any`,
        ),
        ...of(
          'mysql',
          (to) => `${user}tcp(${at(to)})/`,
          (to) => `${user}tcp(127.0.0.1:${to.port},${at(to)})/`,
          (to) => `${user}unix(${to.socket})/`,
          (to) => `${user}unix(${to.socket.replace(`${process.cwd()}/`, '')})/`,
        ),
        ...of(
          'mongodb',
          (to) => `mongodb://${user}${at(to)}/`,
          (to) => `mongodb://${user}${at(to)}/?loadBalanced=true`,
          (to) => `mongodb+srv://${user}port-${to.port}.srv.test/?tls=false`,
        ),
      ],
    },
    {
      ...common,
      field: 'host',
      forms: [
        (to) => ({ ...redis, host: bare(to), port: to.port }),
        (to) => ({ ...redis, host: `127.0.0.1:${to.port},${at(to)}`, tls: true }),
      ],
    },
  ];
}

function syncCases(): readonly AddressCase[] {
  const test = (c: Use) => c.call('sync.testDestination', { ...named, type: c.values['type'] });
  const other = { accessToken: '', projectId: '' };
  const of = (field: string, values?: (servers: SampleServers) => Payload) =>
    url('sync.putDestination', field, test, values);
  return [
    of('endpoint'),
    of('enterpriseUrl', () => ({
      type: 'gh',
      endpoint: '',
      projectId: '',
      repositoryOwner: 'a',
      repositoryName: 'b',
    })),
    of('keyVaultUri', () => ({
      ...other,
      type: 'azure-kv',
      tenantId: 'a',
      clientId: 'b',
      clientSecret: CREDENTIAL,
    })),
    of('stsEndpoint', () => ({
      ...other,
      type: 'aws-sm',
      region: 'eu-west-1',
      accessKeyId: 'a',
      secretAccessKey: CREDENTIAL,
      roleArn: 'arn:aws:iam::123456789012:role/a',
    })),
  ];
}

function dnsCases(): readonly AddressCase[] {
  const record = { zone: 'sample.example', name: '_acme-challenge.sample.example', value: 'a' };
  const zoneOf = (c: Use) => {
    const zone = c.read((mount) => zones.read(mount, record.zone));
    const deps = { clock: systemClock, environment: {} };
    const { egress } = c.mount();
    const signal = new AbortController().signal;
    return zone && dnsZone({ ...deps, egress, name: record.zone, zone, signal });
  };
  const add = async (c: Use) => await zoneOf(c)?.add(record);
  const route53 = {
    provider: 'aws',
    zoneId: 'Z1',
    accessKey: 'a',
    secretKey: CREDENTIAL,
    server: '',
    tsigName: '',
    tsigSecret: '',
  };
  return [
    { operation: 'acme.putZone', field: 'server', forms: [(to) => ({ server: at(to) })], use: add },
    {
      operation: 'acme.putZone',
      field: 'nameservers',
      forms: [(to) => ({ nameservers: [at(to)] })],
      use: async (c) => await zoneOf(c)?.serverWithout(record, 0),
    },
    url('acme.putZone', 'endpoint', add, () => route53),
    {
      operation: 'pki.putAcmeConfig',
      field: 'dnsResolver',
      forms: [(to) => ({ dnsResolver: at(to) })],
      async use(c) {
        const config = c.read(acmeConfig);
        if (config.dnsResolver === '') return;
        const outside = new Outside(outsideDefaults, c.mount().egress, config);
        await outside.textsOf(record.name, config.dnsResolver, new AbortController().signal);
      },
    },
  ];
}

/** Static roles need real servers, and trials begin only with a rotation, so the check is called directly. */
function checkHealth({ values, mount }: Use): Promise<unknown> {
  const settings = { canaryUrl: String(values['canaryUrl']), canaryQuery: '' };
  return Promise.resolve(healthGate(settings as never, '', mount().egress.outside())?.());
}

const ldap = (operation: string, use?: AddressCase['use']): AddressCase => ({
  operation,
  field: 'url',
  forms: [
    (to) => ({ url: `ldaps://${at(to)}` }),
    (to) => ({ url: `ldap://${at(to)}`, starttls: true }),
    (to) => ({ url: `ldaps://127.0.0.1:${to.port},ldaps://${at(to)}` }),
    (to) => ({ url: `ldaps://${to.host}\\@127.0.0.1:${to.port}` }),
  ],
  ...(use && { use }),
});

const noKeys = () => ({
  jwtValidationPubkeys: [],
  oidcDiscoveryUrl: '',
  oidcClientId: '',
  oidcClientSecret: '',
});
const jwtRole = { roleType: 'jwt', boundAudiences: ['any'] };
const lookUpRole = (c: Use) => c.sample('aws.putRole', { resolveAwsUniqueIds: true });
const noRetries = () => ({ maxRetries: 0 });

export const addressCases: readonly AddressCase[] = [
  ...databaseCases(),
  ...syncCases(),
  ...dnsCases(),
  url('kv.putRotation', 'hookUrl', (c) => c.call('kv.runRotation', { path: 'sample' })),
  ...['kv.putRotation', 'database.putStaticRole', 'directory.putStaticRole'].map((operation) =>
    url(operation, 'canaryUrl', checkHealth),
  ),
  url('rabbitmq.putConnection', 'connectionUri'),
  ldap('directory.configure'),
  url('serviceaccount.configure', 'kubernetesHost', async (c) => {
    await c.sample('serviceaccount.putRole');
    await c.call('serviceaccount.makeToken', named);
  }),
  url('awscredentials.putRoot', 'stsEndpoint', undefined, noRetries),
  url('awscredentials.putRoot', 'iamEndpoint', rotateRoot('awscredentials'), noRetries),
  url('github.configure', 'baseUrl', async (c) => {
    await c.sample('github.putRole');
    await c.call('github.issue', named);
  }),
  endpoints(
    'gcpcredentials.configure',
    ['iam', 'iamcredentials', 'cloudresourcemanager'],
    'iam',
    rotateRoot('gcpcredentials'),
  ),
  ...['authority', 'graph'].map((name) =>
    endpoints(
      'azurecredentials.configure',
      ['authority', 'management', 'graph'],
      name,
      rotateRoot('azurecredentials'),
    ),
  ),
  url('acme.configure', 'directoryUrl'),
  url(
    'oauth.putProfile',
    'jwksUri',
    (c) => c.call('token.lookupSelf', {}, { token: signed(ISSUER) }),
    () => ({ issuerId: ISSUER, useJwks: true, publicKeys: [], audiences: { items: ['vault'] } }),
  ),
  url('cert.putCrl', 'url', undefined, () => ({ crl: '' })),
  {
    operation: 'cert.putRole',
    field: 'ocspServersOverride',
    forms: [
      (to) => ({
        certificate: ca.certificate,
        ocspEnabled: true,
        ocspServersOverride: [`http://${at(to)}`],
      }),
    ],
    use: (c) =>
      c.call('cert.login', named, {
        ...stranger,
        clientCertificates: [new Uint8Array(client.x509.rawData)],
      }),
  },
  ...['jwt', 'oidc'].flatMap((type) =>
    ['jwksUrl', 'oidcDiscoveryUrl'].map((field) =>
      url(`${type}.configure`, field, login(type, ISSUER, jwtRole), noKeys),
    ),
  ),
  url('kubernetes.configure', 'kubernetesHost', login('kubernetes')),
  url('aws.configure', 'iamEndpoint', lookUpRole, noRetries),
  url(
    'aws.configure',
    'stsEndpoint',
    async (c) => {
      await c.sample('aws.putAccount', {
        accountId: '123456789012',
        stsRole: 'arn:aws:iam::123456789012:role/a',
      });
      await lookUpRole(c);
    },
    noRetries,
  ),
  endpoints(
    'gcp.configure',
    ['api', 'iam', 'crm', 'compute'],
    'api',
    login('gcp', 'accounts.google.com'),
  ),
  endpoints('azure.configure', ['authority', 'management'], 'authority', login('azure')),
  ldap('ldap.configure', (c) => c.call('ldap.login', { user: 'ana', password: 'a' }, stranger)),
  url('github.configureLogin', 'baseUrl', (c) =>
    c.call('github.login', { token: 'any' }, stranger),
  ),
];
