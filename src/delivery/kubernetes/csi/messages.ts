import { encodeFields, ProtoFields } from '../../../lib/index.ts';

/** The CSI driver's request, sent when a pod starts, and then every few minutes if rotation is on. */
export interface MountRequest {
  /** JSON: the parameters of the SecretProviderClass, and the identity of the pod. */
  readonly attributes: string;
  /** Path of the volume on this machine. */
  readonly target: string;
  /** The files' mode, as a decimal number in JSON. */
  readonly permission: string;
}

/** One file of the volume. The driver removes files that are missing in the response. */
export interface MountedFile {
  readonly path: string;
  readonly mode: number;
  readonly contents: Uint8Array;
  /** Changes whenever the contents change. */
  readonly version: string;
}

/** Messages of the driver's protocol v1alpha1, by the numbers of their fields. */
export function readMountRequest(bytes: Uint8Array): MountRequest {
  const fields = new ProtoFields(bytes);
  return { attributes: fields.text(1), target: fields.text(3), permission: fields.text(4) };
}

export function writeMountRequest({ attributes, target, permission }: MountRequest): Uint8Array {
  return encodeFields([
    [1, attributes],
    [3, target],
    [4, permission],
  ]);
}

export function writeMountResponse(files: readonly MountedFile[]): Uint8Array {
  const versionOf = ({ path, version }: MountedFile) =>
    encodeFields([
      [1, path],
      [2, version],
    ]);
  const fileOf = ({ path, mode, contents }: MountedFile) =>
    encodeFields([
      [1, path],
      [2, mode >>> 0],
      [3, contents],
    ]);
  return encodeFields([
    ...files.map((file) => [1, versionOf(file)] as const),
    ...files.map((file) => [3, fileOf(file)] as const),
  ]);
}

export function readMountResponse(bytes: Uint8Array): readonly MountedFile[] {
  const fields = new ProtoFields(bytes);
  const versions = new Map(Object.entries(fields.map(1)));
  return fields.messages(3).map((file) => {
    const path = file.text(1);
    return {
      path,
      mode: file.number(2),
      contents: file.bytes(3),
      version: versions.get(path) ?? '',
    };
  });
}

export function writeVersionResponse(version: string): Uint8Array {
  return encodeFields([
    [1, 'v1alpha1'],
    [2, 'strongroom-csi-provider'],
    [3, version],
  ]);
}
