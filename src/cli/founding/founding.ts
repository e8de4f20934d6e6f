/** Applies a cluster file to a new cluster, with ordinary requests. Each step can be repeated after an interruption. */
import { hex, sha256, utf8Bytes } from '../../lib/index.ts';
import type { Founding } from '../../seal/ceremony/index.ts';
import { type ClusterMember, parseMembers } from '../../server/config/index.ts';
import { Cli } from '../cli.ts';
import { Options } from '../input/options.ts';
import { readRequiredLines } from '../input/secret-text.ts';
import type { ApiClient, CliIo } from '../io.ts';
import { admitMembers } from './admit-members.ts';
import {
  applySettings,
  askForCredentials,
  type FirstSettings,
  readSettings,
} from './first-settings.ts';

/** Connects to the root namespace of the new cluster. "" sends no token. */
export type Connect = (token: string) => Promise<ApiClient>;

export interface ClusterFile extends FirstSettings {
  /** That of its text in UTF-8 with Unix line ends, so that it is the same in every checkout. */
  readonly sha256: string;
  readonly members: readonly ClusterMember[];
}

/** Reads a cluster file, and checks all that needs no cluster. @throws StrongroomError */
export function readClusterFile(path: string): ClusterFile {
  const text = readRequiredLines(path);
  const members = parseMembers(text, path);
  const settings = readSettings(path, text);
  return { path, text, sha256: hex(sha256(utf8Bytes(text))), members, settings };
}

/** Reads the credentials of the settings, so that a missing one shows before anything changes. */
export async function prepareFounding(
  io: CliIo,
  file: ClusterFile,
  connect: Connect,
): Promise<Founding> {
  const env = await askForCredentials(io, file);
  const open = (token: string) => rootCli({ ...io, env }, () => connect(token));
  return {
    sha256: file.sha256,
    hasSettings: file.settings.length > 0,
    applySettings: (token) => applySettings(open, token, file),
    async admitMembers(token) {
      await using cli = await open(token);
      return await admitMembers(cli, file.members);
    },
  };
}

/** Returns a command line in the root namespace, whatever the flags and variables of the real one name. */
export function rootCli(io: CliIo, connect: () => Promise<ApiClient>): Promise<Cli> {
  return Cli.open({ io: { ...io, connect }, options: new Options({ namespace: '' }) }, {});
}
