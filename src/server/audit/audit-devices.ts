import { dirname, resolve } from 'node:path';
import { type Cancellation, KeyedMutex, StrongroomError, utf8Bytes } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { FileSink, Shipper } from '../../plugins/audit-sinks/index.ts';
import { AUDIT_FILE_MODES, type AuditControls } from '../../vault/index.ts';
import { DEVICES_RECORD, type Device, devicesIn } from '../cluster/records/stored-audit-devices.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

type Devices = NonNullable<AuditControls['devices']>;

const DEVICES_MAX = 16;
const WRITE_MS = 15_000;

export interface AuditDevicesDeps {
  /** The folders in which clients may create audit files. */
  readonly folders: readonly string[];
  readonly records: Pick<SystemRecords, 'get' | 'update'>;
  /** All audit files, the configured ones first. All code that writes audit records reads this same list. */
  readonly sinks: FileSink[];
  /** Whether another part of the audit log has this name. */
  readonly isTaken: (name: string) => boolean;
  readonly open: (file: Pick<Device, 'name' | 'path' | 'sync' | 'mode'>) => Promise<FileSink>;
  readonly openStdout: (name: string) => Promise<Shipper>;
  readonly forgetStdout: (name: string) => Promise<void>;
  readonly log: Logger;
}

/** Vault's names for standard output, and for a device that writes nothing. */
const STDOUT = 'stdout';
const DISCARD = 'discard';

/** A device that is not a file. It never decides whether a request continues, because its records may be lost. */
export type SideDevice = Pick<
  Shipper,
  'name' | 'kind' | 'target' | 'isHealthy' | 'behind' | 'close'
>;

/**
 * Audit files that clients enable, as in Vault. They need the profile that allows it, and a folder that the node's
 * configuration names, because somebody who chooses where a server writes can do much more than read its log.
 */
export class AuditDevices implements Devices, AsyncDisposable {
  readonly #deps: AuditDevicesDeps;
  readonly #open = new Map<string, FileSink | SideDevice>();
  readonly #mutex = new KeyedMutex();

  constructor(deps: AuditDevicesDeps) {
    this.#deps = deps;
  }

  /** The settings that a device's sink doesn't report. */
  notesOf(name: string): Pick<Device, 'description' | 'local' | 'mode'> {
    const device = this.#wanted().find((candidate) => candidate.name === name);
    return {
      description: device?.description ?? '',
      local: device?.local ?? false,
      mode: device?.mode ?? 0,
    };
  }

  get sideDevices(): readonly SideDevice[] {
    return [...this.#open.values()].flatMap((device) => (isFile(device) ? [] : [device]));
  }

  enable(...[{ signal }, request]: Parameters<Devices['enable']>) {
    return this.#mutex.run('', async () => {
      const { name, type, description, sync, local } = request;
      const path = isSide(request.path) ? request.path.toLowerCase() : request.path;
      const device = { name, path, description, sync, local, mode: request.mode || undefined };
      if (device.mode !== undefined && !AUDIT_FILE_MODES.includes(device.mode))
        throw refused('its mode must be 0600, 0640, 0644, 0660 or 0664');
      if (type !== 'file')
        throw refused(`unknown backend type: ${JSON.stringify(type)}; only "file" is supported`);
      const { sinks, isTaken } = this.#deps;
      const devices = this.#wanted();
      if ([...sinks, ...devices].some((candidate) => candidate.name === name) || isTaken(name))
        throw refused('path already in use');
      if (devices.length >= DEVICES_MAX)
        throw refused(`the limit of ${DEVICES_MAX} devices is reached`);
      if (!this.#isAllowed(path))
        throw refused(
          "its file must be directly in a folder that the node's configuration allows (audit.devices.folders or profile.auditFolders)",
        );
      if (sinks.some((sink) => sink.target === path))
        throw refused('another device writes to this file');
      // The device is opened first, so that the caller gets the error if this fails.
      await this.#begin(device);
      await this.#store([...devices, device], signal);
      return {};
    });
  }

  disable(...[{ signal }, { name }]: Parameters<Devices['disable']>) {
    return this.#mutex.run('', async () => {
      const devices = this.#wanted();
      const left = devices.filter((device) => device.name !== name);
      if (left.length < devices.length) {
        await this.#store(left, signal);
        await this.#remove(name);
      } else if (this.#deps.sinks.some((sink) => sink.name === name))
        throw refused("it is in the node's configuration, and must be removed there");
      return {};
    });
  }

  /** Opens and closes devices that were changed on another node. */
  follow(): Promise<void> {
    return this.#mutex.run('', async () => {
      const wanted = this.#wanted().filter(({ path }) => this.#isAllowed(path));
      for (const name of this.#open.keys())
        if (!wanted.some((device) => device.name === name)) await this.#remove(name);
      for (const device of wanted) if (!this.#open.has(device.name)) await this.#begin(device);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const name of this.#open.keys()) await this.#end(name);
  }

  async #begin({ name, path, sync, mode }: Device): Promise<void> {
    const opened = isSide(path)
      ? await this.#openSide(name, path)
      : await this.#deps.open({ name, path, sync, mode });
    this.#open.set(name, opened);
    if (isFile(opened)) this.#deps.sinks.push(opened);
    this.#deps.log.info({ sink: name }, 'An audit device was enabled');
  }

  async #openSide(name: string, path: string): Promise<SideDevice> {
    if (path === STDOUT) return await this.#deps.openStdout(name);
    return { name, kind: 'file', target: path, isHealthy: true, behind: 0, close: async () => {} };
  }

  async #remove(name: string): Promise<void> {
    const isStdout = this.#open.get(name)?.target === STDOUT;
    await this.#end(name);
    if (isStdout) await this.#deps.forgetStdout(name);
  }

  async #end(name: string): Promise<void> {
    const device = this.#open.get(name);
    if (device === undefined) return;
    this.#open.delete(name);
    // From here on, no new records are written to the device.
    if (isFile(device)) this.#deps.sinks.splice(this.#deps.sinks.indexOf(device), 1);
    await device.close();
    this.#deps.log.info({ sink: name }, 'An audit device was disabled');
  }

  #wanted(): readonly Device[] {
    return devicesIn(this.#deps.records.get(DEVICES_RECORD)?.value);
  }

  async #store(devices: readonly Device[], signal: Cancellation): Promise<void> {
    signal.throwIfAborted();
    const changes = new Map([[DEVICES_RECORD, utf8Bytes(JSON.stringify(devices))]]);
    if (await this.#deps.records.update(changes, AbortSignal.timeout(WRITE_MS))) return;
    throw new StrongroomError(
      'store.conflict',
      'Somebody else changed the audit devices at the same time; retry',
    );
  }

  #isAllowed(path: string): boolean {
    if (isSide(path)) return true;
    return resolve(path) === path && this.#deps.folders.includes(dirname(path));
  }
}

function isSide(path: string): boolean {
  return [STDOUT, DISCARD].includes(path.toLowerCase());
}

function isFile(device: FileSink | SideDevice): device is FileSink {
  return 'append' in device;
}

function refused(why: string): StrongroomError {
  return new StrongroomError('request.invalid', `Cannot change the audit devices: ${why}`);
}
