import { StrongroomError } from '../../lib/index.ts';

/** Where to find the function of each command that `vault` has and this program lacks. */
const EQUIVALENTS: Readonly<Record<string, string>> = {
  auth: 'there are only tokens yet: "strongroom token create", "strongroom login -"',
  'kv enable-versioning': 'every kv mount keeps versions already',
  'operator rekey': 'new shares of a shamir slot: "strongroom operator rotate kek SLOT"',
  'operator generate-root': 'a root token makes another: "strongroom token create -policy=root"',
  'operator migrate': 'seals migrate online: "strongroom operator slot add", then "slot remove"',
  'audit enable': "sinks are named in each node's configuration, under audit.files",
  'audit disable': "sinks are named in each node's configuration, under audit.files",
  'secrets tune': 'the settings of a kv mount: "strongroom kv config put MOUNT"',
};

/**
 * Returns the error for an invalid command line.
 *
 * @param path the command that was found, such as "strongroom kv".
 * @param text the message of commander: "error: unknown command 'gte'\n(Did you mean get?)".
 */
export function usageError(path: string, text: string): StrongroomError {
  const why = text
    .replace(/^error:\s*/i, '')
    .trim()
    .replace(/\n\((.*)\)$/s, '; $1');
  const [, unknown] = /^unknown command '([^']*)'/.exec(why) ?? [];
  const words = [...path.split(' ').slice(1), unknown ?? ''].join(' ');
  const next =
    unknown !== undefined && Object.hasOwn(EQUIVALENTS, words)
      ? EQUIVALENTS[words]
      : `"${path} --help" shows what there is`;
  return new StrongroomError('cli.usage', `Cannot run "${path}": ${why}`, {
    details: { next: next ?? '' },
  });
}
