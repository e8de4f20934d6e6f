import { OPERATIONS } from './roles.ts';

/** The paths of a client's files. `bundle` has both its certificate and its key. */
export type ClientFiles = Readonly<Record<'ca' | 'certificate' | 'key' | 'bundle', string>>;

/** The values for a client's configuration. None contains a control character. */
export interface Connection {
  /** All servers, as `host:port`. */
  readonly addresses: readonly string[];
  /** The servers that use `port`, for clients that have only one setting for it. */
  readonly hosts: readonly string[];
  readonly port: number;
  readonly folder: string;
  readonly files: ClientFiles;
}

export interface KmipClient {
  readonly title: string;
  readonly operations: readonly string[];
  /** The file or dialog that takes the lines. */
  readonly target: string;
  /** File names on which the product insists. */
  readonly names?: Partial<ClientFiles>;
  /** The permissions on which the product insists for its key. */
  readonly keyMode?: number;
  /** The product wants the server's name as the certificate's subject, and a CRL address. */
  readonly isStrictAboutServer?: true;
  readonly lines: (connection: Connection) => readonly string[];
}

const needs = (names: string) =>
  `Query DiscoverVersions Get GetAttributes GetAttributeList ${names}`.split(' ');
/** The margin for products whose source is closed. */
const ATTRIBUTES = 'Locate AddAttribute ModifyAttribute DeleteAttribute';
const json = (value: unknown) => JSON.stringify(value, undefined, 2);
const sql = (text = '') => `'${text.replaceAll("'", "''")}'`;
/** Python's `configparser` has no quotes, but expands "%". */
const ini = (text: string) => text.replaceAll('%', '%%');

const mongod: Pick<KmipClient, 'target' | 'lines'> = {
  target: 'mongod.conf',
  lines: ({ hosts, port, files }) => [
    'security:',
    '  enableEncryption: true',
    '  kmip:',
    `    serverName: ${json(hosts.join(','))}`,
    `    port: ${port}`,
    `    serverCAFile: ${json(files.ca)}`,
    `    clientCertificateFile: ${json(files.bundle)}`,
    // By default, mongod exits if the first attempt meets a node that is starting.
    '    connectRetries: 5',
  ],
};

const appliance = (title: string, operations: readonly string[]): KmipClient => ({
  title,
  operations,
  target: "the client's settings for key servers",
  lines: ({ addresses, files }) => [
    `Servers:             ${addresses.join(', ')}`,
    `Server CA:           ${files.ca}`,
    `Client certificate:  ${files.certificate}`,
    `Client key:          ${files.key}`,
  ],
});

const clients: Readonly<Record<string, KmipClient>> = {
  mongodb: {
    title: 'MongoDB Enterprise',
    operations: needs('Create Activate Encrypt Decrypt'),
    ...mongod,
  },
  'percona-mongodb': {
    title: 'Percona Server for MongoDB',
    operations: needs('Register Activate'),
    ...mongod,
  },
  'mongodb-driver': {
    title: 'MongoDB client-side encryption',
    operations: needs('Register Create Activate Encrypt Decrypt'),
    target: "the options of the driver's ClientEncryption",
    lines: ({ addresses, files }) => [
      json({
        kmsProviders: { kmip: { endpoint: addresses[0] } },
        tlsOptions: { kmip: { tlsCAFile: files.ca, tlsCertificateKeyFile: files.bundle } },
      }),
    ],
  },
  mysql: {
    title: 'MySQL Enterprise',
    operations: needs(`Create Register Activate Revoke Destroy ${ATTRIBUTES}`),
    target: 'two files',
    names: { ca: 'ssl/CA.pem', certificate: 'ssl/cert.pem', key: 'ssl/key.pem' },
    lines: ({ addresses, folder }) => [
      '# my.cnf',
      '[mysqld]',
      'early-plugin-load=keyring_okv.so',
      `keyring_okv_conf_dir=${json(folder)}`,
      '',
      `# ${folder}/okvclient.ora`,
      `SERVER=${addresses[0]}`,
      `STANDBY_SERVER=${addresses[1] ?? addresses[0]}`,
    ],
  },
  'percona-mysql': {
    title: 'Percona Server for MySQL',
    operations: needs('Create Register Locate Activate Revoke Destroy'),
    target: 'component_keyring_kmip.cnf',
    lines: ({ hosts, port, files }) => [
      json({
        server_addr: hosts[0],
        server_port: String(port),
        client_ca: files.certificate,
        client_key: files.key,
        server_ca: files.ca,
        tls_peer_verification: true,
        tls_hostname_verification: true,
      }),
    ],
  },
  'pg-tde': {
    title: 'PostgreSQL with pg_tde',
    operations: needs('Register Locate Activate'),
    target: 'psql',
    // The arguments are named, because their order differs between releases.
    lines: ({ hosts, port, files }) => [
      "SELECT pg_tde_add_global_key_provider_kmip('strongroom',",
      `  kmip_host => ${sql(hosts[0])}, kmip_port => ${port},`,
      `  kmip_cert_path => ${sql(files.certificate)},`,
      `  kmip_key_path => ${sql(files.key)},`,
      `  kmip_ca_path => ${sql(files.ca)});`,
    ],
  },
  ceph: {
    title: 'Ceph Object Gateway',
    operations: needs('Locate'),
    target: "the gateway's section of ceph.conf",
    lines: ({ addresses, files }) => [
      'rgw crypt s3 kms backend = kmip',
      `rgw crypt kmip addr = ${json(addresses[0])}`,
      `rgw crypt kmip ca path = ${json(files.ca)}`,
      `rgw crypt kmip client cert = ${json(files.certificate)}`,
      `rgw crypt kmip client key = ${json(files.key)}`,
    ],
  },
  barbican: {
    title: 'OpenStack Barbican',
    operations: needs('Create CreateKeyPair Register Destroy'),
    target: 'barbican.conf',
    keyMode: 0o400,
    lines: ({ hosts, port, files }) => [
      '[secretstore]',
      'enabled_secretstore_plugins = kmip_plugin',
      '',
      '[kmip_plugin]',
      `host = ${hosts[0]}`,
      `port = ${port}`,
      `ca_certs = ${files.ca}`,
      `certfile = ${files.certificate}`,
      `keyfile = ${files.key}`,
    ],
  },
  pykmip: {
    title: 'PyKMIP',
    operations: OPERATIONS,
    target: 'pykmip.conf',
    lines: ({ hosts, port, files }) => [
      '[client]',
      `host=${hosts.join(',')}`,
      `port=${port}`,
      `ca_certs=${ini(files.ca)}`,
      `certfile=${ini(files.certificate)}`,
      `keyfile=${ini(files.key)}`,
      'cert_reqs=CERT_REQUIRED',
    ],
  },
  vsphere: appliance('VMware vSphere', needs(`Create Activate ${ATTRIBUTES}`)),
  synology: appliance('Synology DSM', needs(`Register Activate Revoke Destroy ${ATTRIBUTES}`)),
  veeam: {
    ...appliance(
      'Veeam Backup & Replication',
      needs(`CreateKeyPair Activate Revoke Destroy ${ATTRIBUTES}`),
    ),
    isStrictAboutServer: true,
  },
  other: appliance('Another client', OPERATIONS),
};

/** The products that speak KMIP, by their name on the command line. */
export const kmipClients: ReadonlyMap<string, KmipClient> = new Map(Object.entries(clients));
