import type { LoopbackNetwork } from '../../../harness/loopback-network.ts';
import { vaultProgram } from '../../../harness/servers/hashicorp-vault.ts';

/** Returns every command in Vault's own help, with its flags other than those of the connection. */
export async function commandsInHelp(
  network: LoopbackNetwork,
  words: readonly string[] = [],
): Promise<[name: string, flags: string[]][]> {
  const { stdout, stderr } = await network.run(vaultProgram(), [...words, '-help']);
  const [own = '', list = ''] = (stdout + stderr).split(/^(?:Common commands|Subcommands):/m);
  const sections = own.split(/^(?=\S)/m).filter((one) => /^(?!HTTP).* Options:/.test(one));
  const flags = sections.flatMap((one) => one.match(/(?<=^ {2}-)[\w-]+/gm) ?? []);
  const isGroup = list !== '' && flags.length === 0;
  const found: [string, string[]][] = isGroup ? [] : [[words.join(' '), flags]];
  for (const word of list.match(/(?<=^ {4})[a-z-]+(?= {2})/gm) ?? [])
    found.push(...(await commandsInHelp(network, [...words, word])));
  return found;
}
