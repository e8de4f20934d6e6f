export interface BackupName {
  readonly name: string;
  /** The first letters of the cluster's id. */
  readonly cluster: string;
  readonly takenAtMs: number;
  readonly revision: number;
}

const PREFIX = 'strongroom-';
const BACKUP = '.snapshot';
/** Ending of the note next to a proved backup. */
const PROOF = '.proved';
/** Ending of the note next to a backup that could not be restored. The note says why. */
const DAMAGE = '.damaged';
/** Ending of the note that marks an extra backup. Earlier releases ignore it, and see an ordinary backup. */
const EXTRA = '.extra';
/** Ending of a file with pieces that backups share. */
const PACK = '.pack';
const CLUSTER_LETTERS = 12;
const NAME =
  /^strongroom-([0-9a-z]{1,12})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-r(\d{1,16})(\.snapshot|-[0-9a-f]{8}\.pack)$/;

/** The prefix of the names of all backups of a cluster. */
export function namesOf(clusterId: string): string {
  return `${PREFIX}${clusterId.replaceAll('-', '').slice(0, CLUSTER_LETTERS)}-`;
}

export const ALL_NAMES = PREFIX;

/** The name sorts by time and describes the backup in a listing. */
export function backupName(clusterId: string, takenAtMs: number, revision: number): string {
  const time = new Date(takenAtMs).toISOString().replace(/[-:]|\.\d+/g, '');
  return `${namesOf(clusterId)}${time}-r${revision}${BACKUP}`;
}

export function proofName(backup: string): string {
  return `${backup.slice(0, -BACKUP.length)}${PROOF}`;
}

export function damageName(backup: string): string {
  return `${backup.slice(0, -BACKUP.length)}${DAMAGE}`;
}

/** The note that marks a backup, or the backup that wrote a pack, as an extra one. */
export function extraName(backupOrPack: string): string {
  return backupOrPack.replace(/(\.snapshot|-[0-9a-f]{8}\.pack)$/, EXTRA);
}

/** @returns undefined for any other file. */
export function backupOfExtraNote(name: string): string | undefined {
  return name.endsWith(EXTRA) ? `${name.slice(0, -EXTRA.length)}${BACKUP}` : undefined;
}

export function isDamageNote(name: string): boolean {
  return name.endsWith(DAMAGE);
}

/**
 * Returns the name of a pack.
 * @param mark eight hexadecimal digits, so that two nodes never write the same pack.
 */
export function packName(backup: string, mark: string): string {
  return `${backup.slice(0, -BACKUP.length)}-${mark}${PACK}`;
}

/** @returns undefined for any other file. */
export function parseBackupName(name: string): BackupName | undefined {
  return name.endsWith(BACKUP) ? parse(name) : undefined;
}

export function parsePackName(name: string): BackupName | undefined {
  return name.endsWith(PACK) ? parse(name) : undefined;
}

function parse(name: string): BackupName | undefined {
  const match = NAME.exec(name);
  if (match === null) return undefined;
  const [, cluster = '', year, month, day, hour, minute, second, revision] = match;
  const takenAtMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  if (Number.isNaN(takenAtMs)) return undefined;
  return { name, cluster, takenAtMs, revision: Number(revision) };
}
