import { invalidRequest, StrongroomError } from '../../lib/index.ts';

export const SEGMENT_BYTES_MAX = 512;
export const SEGMENTS_MAX = 32;
export const NAMESPACE_DEPTH_MAX = 8;

// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for.
// oxlint-disable-next-line no-control-regex
const CONTROL = /[\u0000-\u001f\u007f-\u009f]/;

/**
 * Splits a path such as "team/db" into segments. It rejects leading, trailing and double slashes, "." and "..", control
 * characters, and paths that are too deep or have a segment that is too long.
 * @param what names the path in the error, such as "path".
 * @throws StrongroomError `request.invalid`
 */
export function pathSegments(path: string, what: string): readonly string[] {
  if (path === '') throw refused(what, 'is empty');
  if (CONTROL.test(path)) throw refused(what, 'contains control characters');
  const segments = path.split('/');
  if (segments.length > SEGMENTS_MAX) throw refused(what, `is deeper than ${SEGMENTS_MAX}`);
  for (const segment of segments) {
    if (segment === '') throw refused(what, 'begins or ends with "/" or has an empty segment');
    if (segment === '.' || segment === '..') throw refused(what, 'has a "." or ".." segment');
    if (segment.length * 3 > SEGMENT_BYTES_MAX && Buffer.byteLength(segment) > SEGMENT_BYTES_MAX) {
      throw refused(what, `has a segment over ${SEGMENT_BYTES_MAX} bytes`);
    }
  }
  return segments;
}

/** Splits the path of a folder. "" is the top, and other paths may end with one "/". */
export function folderSegments(folder: string, what: string): readonly string[] {
  if (folder === '') return [];
  return pathSegments(folder.endsWith('/') ? folder.slice(0, -1) : folder, what);
}

/**
 * Splits the path of a namespace, where "" is the root. One leading or trailing "/" is accepted, because clients send
 * both.
 * @throws StrongroomError `request.invalid`
 */
export function namespaceSegments(path: string): readonly string[] {
  const trimmed = path.replace(/^\//, '').replace(/\/$/, '');
  if (trimmed === '') return [];
  const segments = pathSegments(trimmed, 'namespace');
  if (segments.length > NAMESPACE_DEPTH_MAX) {
    throw refused('namespace', `is deeper than ${NAMESPACE_DEPTH_MAX}`);
  }
  return segments;
}

/** Token lookups call the root namespace "root". Letter case doesn't matter. */
export function isNameOfRoot(name: string): boolean {
  return name.toLowerCase() === 'root';
}

/** Checks a name that appears in policies and URLs, such as that of a mount or namespace. */
export function checkName(name: string, what: string): string {
  if (isName(name)) return name;
  throw refused(what, 'must be 1 to 128 letters, digits, "_", "." or "-"');
}

/** Whether a name is valid. Lookups and deletions use it, because nothing can have an invalid name. */
export function isName(name: string): boolean {
  return /^[\w.-]{1,128}$/.test(name) && name !== '.' && name !== '..';
}

/**
 * Rejects paths with an empty, "." or ".." segment, or a control character, because a rule that was meant for them
 * might not match. Later checks are as strict, but this one covers every operation.
 * @throws StrongroomError `request.invalid`
 */
export function checkPolicyPath(path: string): string {
  if (path.includes('//') || path.startsWith('/')) throw refusedPart('has an empty segment');
  if (/(?:^|\/)\.\.?(?:\/|$)/.test(path)) throw refusedPart('has a "." or ".." segment');
  if (CONTROL.test(path)) throw refusedPart('contains control characters');
  return path;
}

/** The error for an invalid policy path. It names no field, because the path is built from several. */
function refusedPart(why: string): StrongroomError {
  return invalidRequest(`Invalid request: a path, mount or name in it ${why}`);
}

function refused(what: string, why: string): StrongroomError {
  return invalidRequest(`Invalid request: "${what}" ${why}`);
}
