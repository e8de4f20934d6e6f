import { timeText } from '../output/times.ts';
import type { Check, Trouble } from './check.ts';
import type { Facts } from './facts.ts';
import { mountsOf } from './renewals-check.ts';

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
        const [, folder, serial] = /^(.+\/credential)\/(\d+)$/.exec(path) ?? [];
        const revoke = facts.cli.commandLine(
          'write',
          `${folder}/revoke`,
          `serial_number=${serial}`,
        );
        troubles.push({
          found: `${name} (${path}) is valid until ${timeText(endsAtMs)}`,
          mend:
            serial === undefined
              ? 'move its clients to a new CA: docs/guides/engines/kmip.md#replace-the-ca'
              : `repeat strongroom kmip connect with --renew, restart the client, and then: ${revoke}`,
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
        mend:
          state === 'unused'
            ? 'set it up with strongroom kmip connect, or remove kmip from the configuration'
            : "undelete the mount or move it back, or correct kmip in the node's configuration and restart it",
        isAdvice: state === 'unused',
      }));
    return troubles.length > 0 || ports.every(({ state }) => state) ? troubles : 'skipped';
  },
};

async function portsOf(facts: Facts) {
  const nodes = [...(await facts.ofEachNode('cluster.configuration'))];
  return nodes.flatMap(([node, { kmipPorts }]) => kmipPorts.map((port) => ({ node, ...port })));
}
