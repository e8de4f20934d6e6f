import { timeText } from '../output/times.ts';
import type { Check, Trouble } from './check.ts';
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
