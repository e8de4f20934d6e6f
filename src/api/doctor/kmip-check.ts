import { shellWord, timeText } from '../../lib/index.ts';
import { AS_WRITER, type Check, type Trouble } from './check.ts';
import type { Facts } from './facts.ts';
import { mountsOf } from './renewals-check.ts';

const CREDENTIAL = /^(.+)\/scope\/([^/]+)\/role\/([^/]+)\/credential\/(\d+)$/;

export const kmipCheck: Check = {
  id: 'kmip-expiry',
  fromDay: 0,
  subject: 'certificates of KMIP clients',
  about: 'No KMIP CA, and no certificate that the vault issued to a KMIP client, expires soon',
  problem: 'A KMIP certificate has expired or expires soon',
  why: 'A database that cannot fetch its key does not start',
  toInclude: 'give the token the policy of strongroom doctor --show-policy',
  applies: async (facts) => (await mountsOf(facts)).mounts.some(({ type }) => type === 'kmip'),
  async look(facts) {
    const { mounts, areAll } = await mountsOf(facts);
    const troubles: Trouble[] = [];
    for (const { path: mount } of mounts.filter(({ type }) => type === 'kmip')) {
      const { certificates } = await facts.query('kmip.listEnding', {
        mount: mount.replace(/\/$/, ''),
      });
      for (const { path, name, endsAtMs } of certificates) {
        troubles.push({
          found: `${name} (${path}) is valid until ${timeText(endsAtMs)}`,
          mend: renewal(facts, path),
        });
      }
    }
    return areAll || troubles.length > 0 ? troubles : 'skipped';
  },
};

export const kmipPortsCheck: Check = {
  id: 'kmip-ports',
  fromDay: 0,
  isOfCluster: true,
  isOfEachNode: true,
  subject: 'the mounts of KMIP ports',
  about: 'Every KMIP port has its mount and its TLS settings',
  problem: 'A KMIP port refuses all clients',
  why: 'A database that cannot fetch its key does not start',
  toInclude: 'upgrade the nodes that have a KMIP port',
  applies: async (facts) => (await portsOf(facts)).length > 0,
  async look(facts) {
    const ports = await portsOf(facts);
    const troubles = ports
      .filter(({ fault }) => fault)
      .map(({ node, address, namespace, mount, state, fault }) => ({
        found: `Port ${address} of node ${node} cannot serve "${mount}"${namespace && ` in namespace "${namespace}"`}: ${fault}`,
        mend: mendOfPort({ namespace, mount, state }),
        isAdvice: state === 'unused',
      }));
    return troubles.length > 0 || ports.every(({ state }) => state) ? troubles : 'skipped';
  },
};

/** @param path that of a client's certificate, or of a CA. */
function renewal(facts: Facts, path: string): string {
  const [, mount = '', scope = '', role = '', serial] = CREDENTIAL.exec(path) ?? [];
  const move = 'move its clients to a new CA (docs/guides/engines/kmip.md#replace-the-ca)';
  // The default CA cannot be deleted, and is only reported while it has clients.
  if (path.endsWith('/ca')) return `${move}, and revoke their previous certificates`;
  if (serial === undefined)
    return `${move}, then ${AS_WRITER}: ${facts.commandLine('delete', path)}`;
  const flags = ['--mount', mount, '--role', role, '--out', 'FOLDER', '--renew'];
  const renew = facts.commandLine('kmip', 'connect', 'CLIENT', scope, ...flags);
  const revoke = facts.commandLine(
    'write',
    path.replace(/\d+$/, 'revoke'),
    `serial_number=${serial}`,
  );
  return `${AS_WRITER}: ${renew}, restart the client with the new files, and then: ${revoke}`;
}

function mendOfPort({ namespace, mount, state }: Record<'namespace' | 'mount' | 'state', string>) {
  const command = `strongroom${namespace && ` --namespace ${shellWord(namespace)}`}`;
  return state === 'unused'
    ? `remove kmip from the configuration, or set it up with a token that may change that mount: ${command} kmip connect CLIENT SCOPE --mount ${shellWord(mount)}`
    : `correct kmip in the node's configuration and restart it, or move the mount back. If it was deleted: ${command} deleted undelete ${shellWord(mount)}`;
}

async function portsOf(facts: Facts) {
  const nodes = [...(await facts.ofEachNode('cluster.configuration'))];
  return nodes.flatMap(([node, { kmipPorts }]) => kmipPorts.map((port) => ({ node, ...port })));
}
