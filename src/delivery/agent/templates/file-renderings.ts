import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Clock, errorMessage, type Random } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import {
  type FileToWrite,
  ownerNumber,
  removeLeftovers,
  writeFile,
  writeTogether,
} from '../../files/index.ts';
import type { WrittenFile } from '../../templates/index.ts';
import type { TemplateConfig } from '../config/agent-config.ts';
import type { IssuedCertificates } from '../reads/issued-certificates.ts';
import type { SharedReads } from '../reads/shared-reads.ts';
import type { Commands } from './commands.ts';
import { compileTemplate } from './compile-template.ts';
import { Rendering } from './rendering.ts';

export interface FileRenderingsOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly reads: SharedReads;
  readonly issued: IssuedCertificates;
  readonly commands: Commands;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Renders each template to a file. @throws StrongroomError `config.invalid` if a template is invalid. */
export function fileRenderings(
  configs: readonly TemplateConfig[],
  options: FileRenderingsOptions,
): readonly Rendering[] {
  const sets = new Map<string, FileSet>();
  for (const { fileSet } of configs)
    if (fileSet !== undefined && !sets.has(fileSet))
      sets.set(fileSet, new FileSet(configs.filter((config) => config.fileSet === fileSet).length));
  return configs.map((config) => fileRendering(config, sets.get(config.fileSet ?? ''), options));
}

function fileRendering(
  config: TemplateConfig,
  set: FileSet | undefined,
  { env, reads, issued, commands, clock, random, log }: FileRenderingsOptions,
): Rendering {
  const { destination: path, mode, uid, gid, makesFolders, keepsFormer } = config;
  let isFirst = true;
  /** The content that the template last wrote to additional files. */
  let previous = '';
  const write = async (bytes: Buffer): Promise<boolean> => {
    const file: FileToWrite = { path, content: bytes, mode, uid, gid, makesFolders, keepsFormer };
    if (set !== undefined) return await set.put(file);
    if (isFirst) await removeLeftovers(path).catch(() => {});
    isFirst = false;
    return await writeFile(file, (why) =>
      log.warn({ file: path }, `The file was written, but ${why}`),
    );
  };
  return new Rendering({
    name: path,
    template: compileTemplate(config.template, env),
    reads,
    wait: config.wait,
    destination: path,
    clock,
    random,
    log,
    async take({ bytes, files, used }) {
      // A read may finish during the write.
      const responses = new Map(used.map((need) => [need, reads.known(need)]));
      const isChanged = await write(bytes);
      await issued
        .record(path, used, (need) => responses.get(need))
        .catch((error: unknown) =>
          log.warn(
            { file: path, error: errorMessage(error) },
            'Cannot record the certificate, so the next start issues a new one',
          ),
        );
      const others = files.map((file) => file.bytes.toString('latin1')).join('\0');
      if (others !== previous) for (const file of files) await writeBeside(file);
      if (!isChanged && others === previous) return;
      previous = others;
      log.info({ file: path }, 'Wrote the file');
      if (config.command !== undefined) commands.run(config.command);
      if (config.signal !== undefined) commands.signal(config.signal);
    },
  });
}

/** Writes a file that a template creates by `writeToFile`. */
async function writeBeside(file: WrittenFile): Promise<void> {
  const { path, mode, isAppended, bytes } = file;
  const uid = file.user === '' ? undefined : ownerNumber('user', file.user);
  const gid = file.group === '' ? undefined : ownerNumber('group', file.group);
  const before = isAppended ? await readFile(path).catch(() => Buffer.alloc(0)) : Buffer.alloc(0);
  const content = Buffer.concat([before, bytes]);
  await writeFile({ path, content, mode, uid, gid, makesFolders: true });
}

/** Files that must fit together, such as a certificate and its key. None is written until all are rendered. */
class FileSet {
  readonly #count: number;
  readonly #files = new Map<string, FileToWrite>();
  #writing: Promise<readonly string[]> = Promise.resolve([]);

  constructor(count: number) {
    this.#count = count;
  }

  /** @returns whether this file has changed. */
  async put(file: FileToWrite): Promise<boolean> {
    this.#files.set(file.path, file);
    if (this.#files.size < this.#count) return false;
    // One write after the other, each with the newest texts.
    this.#writing = this.#writing
      .catch(() => [])
      .then(() => writeTogether(dirname(file.path), [...this.#files.values()]));
    return (await this.#writing).length > 0;
  }
}
