import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { UNUSED_SETTINGS } from '../../../src/api/http/fields/unused-settings.ts';
import { onlyWarnings } from '../../../src/api/http/fields/warnings.ts';
import {
  connections,
  requireConnection,
} from '../../../src/plugins/engines/database/connections.ts';
import { allOperations, plugins } from '../../../src/server/plugins.ts';
import { mountsOf } from '../../../src/vault/index.ts';
import { ROOT_NAMESPACE } from '../../../src/vault/records/record-areas.ts';
import { changeStored } from '../../harness/change-stored.ts';
import { startHttpVault, warningOf } from './http-vault.ts';

const EXEMPT = [
  // The names of the flags are computed, and the addresses have a warning of their own.
  /^kmip\.\w+ (?:operation|listenAddrs|address)/,
  // These store nothing.
  /^(?:namespace\.(?:unmount|disableAuth|reloadPlugins)|audit\.hash|transit\.random|ldap\.test|\w+\.login) /,
  // These have warnings of their own.
  /^(?:hsm\.putKey (?:pin|slot)|ldap\.configure denyNullBind)$/,
  // Every audit device is local.
  /^audit\.enable local$/,
  // These are read under computed names.
  /^gcp\.putRole bound(?:Zone|Region|InstanceGroup)$| auditNonHmac/,
  /^pki\.\w+ (?:permitted|excluded)(?:DnsDomains|IpRanges|EmailAddresses|UriDomains)$/,
];

it('every setting that is declared as unused, or that no code reads, is listed', () => {
  const source = globSync('src/{plugins,vault,server,outbound,formats}/**/*.ts')
    .map((file) => readFileSync(file, 'utf8').replace(/\/\*\*[\s\S]*?\*\/|\/\/ .*/g, ''))
    .join('\n');
  // A name before a colon is a declaration or a default, unless it is given another name there.
  const read = new Set(source.match(/\b\w+\b(?!\??:(?! (?!true|false)[a-z]\w*[, ]))/g));
  const unused = [...allOperations().values()].flatMap(({ name, request }) =>
    Object.entries(request)
      .filter(([, { olderNameFor }]) => olderNameFor === undefined)
      .filter(
        ([field, { about }]) => !read.has(field) || /no effect|not used|only stored/i.test(about),
      )
      .map(([field]) => `${name} ${field}`),
  );
  const listed = UNUSED_SETTINGS.flatMap(({ operations, defaults }) =>
    operations.flatMap((name) => Object.keys(defaults).map((field) => `${name} ${field}`)),
  );
  expect(unused.filter((one) => !EXEMPT.some((form) => form.test(one))).sort()).toEqual(
    listed.sort(),
  );
});

it.each([
  ['sys/mounts/secret/tune', 'passthrough_request_headers', [], ['X-Team']],
  ['sys/storage/raft/autopilot/configuration', 'min_quorum', 3, 5],
  ['transit/cache-config', 'size', 0, 50],
])(
  '%s warns about %s unless it has its default, with the same status',
  async (path, name, usual, other) => {
    await using http = await startHttpVault(plugins().filter(({ type }) => type === 'transit'));
    await http.ask('POST /v1/sys/mounts/transit', { type: 'transit' });
    const quiet = await http.ask(`POST /v1/${path}`, { [name]: usual });
    const warned = await http.ask(`POST /v1/${path}`, { [name]: other });
    expect(warningOf(quiet) + quiet.text).not.toContain('without effect');
    expect(warningOf(warned) + warned.text).toContain(`${name}: stored without effect`);
    expect(warned.status).toBe(quiet.status);
  },
);

it.each([
  ['postgresql', 'postgresql://127.0.0.1:1/app?gssencmode=require'],
  ['mysql', 'tcp(127.0.0.1:1)/app?serverPubKey=pinned'],
])(
  'a restriction in an address of %s is refused if it cannot be obeyed, also if it was stored before',
  async (kind, connection_url) => {
    await using http = await startHttpVault(plugins().filter(({ type }) => type === 'database'));
    await http.ask('POST /v1/sys/mounts/db', { type: 'database' });
    const config = {
      plugin_name: `${kind}-database-plugin`,
      connection_url,
      verify_connection: false,
    };
    expect((await http.ask('POST /v1/db/config/app', config)).text).toContain('not supported');

    const unrestricted = {
      ...config,
      connection_url: connection_url.split('?')[0],
      allowed_roles: '*',
    };
    await http.ask('POST /v1/db/config/app', unrestricted);
    await http.ask('POST /v1/db/roles/app', { db_name: 'app', creation_statements: 'SELECT 1' });
    await changeStored(http.vault, async (storage) => {
      for await (const mount of mountsOf(storage, ROOT_NAMESPACE, 'database')) {
        const stored = requireConnection({ storage, mount }, 'app');
        const details = { ...stored.details, connectionUrl: connection_url };
        connections.write({ storage, mount }, 'app', { ...stored, details });
      }
    });
    expect((await http.ask('GET /v1/db/creds/app')).text).toContain('not supported');
  },
);

it('a warning does not change the status of a rotation', () => {
  expect(onlyWarnings('database.rotateRole', ['Refused'])).toEqual({ headerWarnings: ['Refused'] });
});

it.each([
  ['postgresql', 'host=127.0.0.1 ', 'connect_timeout'],
  ['mysql', 'tcp(127.0.0.1)/app?', 'readTimeout'],
  ['mongodb', 'mongodb://127.0.0.1/admin?', 'maxPoolSize'],
])('an ignored option in an address of %s is named in the header', async (kind, start, name) => {
  await using http = await startHttpVault(plugins().filter(({ type }) => type === 'database'));
  await http.ask('POST /v1/sys/mounts/db', { type: 'database' });
  const response = await http.ask('POST /v1/db/config/app', {
    plugin_name: `${kind}-database-plugin`,
    connection_url: `${start}${name}=5`,
    username: 'vault',
    password: 'secret',
    verify_connection: false,
  });
  expect(response.status).toBe(204);
  expect(warningOf(response)).toContain(`no effect: ${name}`);
});
