import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { NodeConfigInput } from '../../../server/config/index.ts';
import { refused, type Settings } from './settings.ts';

interface Device {
  readonly name: string;
  readonly path: string;
  readonly sync: boolean;
  readonly rotate?: boolean;
}

/**
 * Reads `audit "file" "NAME" { options { file_path = "..." sync = true } }`. As in Vault, the path can also be
 * "stdout", or "discard" for a device that writes nothing.
 *
 * @param folder where the server stores its data.
 * @param notes receives a sentence for each option that has no effect.
 */
export function auditOf(
  settings: Settings,
  folder: string,
  notes: string[],
): NonNullable<NodeConfigInput['audit']> {
  const devices = settings.kinds('audit').flatMap(({ kind, settings: named }) => {
    if (kind !== 'file')
      throw refused(`the audit device type "${kind}" is not supported here: use "file"`);
    return named.names().map((name) => deviceOf(name, named, notes));
  });
  const isNamed = (path: string) => (device: Device) => device.path.toLowerCase() === path;
  const files = devices
    .filter((device) => !isNamed('stdout')(device) && !isNamed('discard')(device))
    .map((device) => ({ ...device, path: resolve(device.path) }));
  const targets = devices
    .filter(isNamed('stdout'))
    .map(({ name }) => ({ name, kind: 'stdout' as const }));
  // The server's own audit log gets another name than "file" because devices need that one. An existing log keeps it.
  const isNew = !existsSync(join(folder, 'audit.log'));
  if (files.length > 0 || !isNew) return { files, targets };
  return { files: [{ name: 'own', path: join(folder, 'own-audit.log') }], targets };
}

function deviceOf(name: string, named: Settings, notes: string[]): Device {
  const options = named.inner(name).inner('options');
  const path = options.text('file_path', 'path');
  if (path === undefined) throw refused(`audit "file" "${name}" has no file_path`);
  const rotate = options.flag('rotate');
  const sync = options.flag('sync') ?? false;
  notes.push(
    ...options.unread.map((option) => `The setting ${option} is not supported and has no effect`),
  );
  return {
    name,
    path,
    sync,
    ...(rotate === undefined ? {} : { rotate }),
  };
}
