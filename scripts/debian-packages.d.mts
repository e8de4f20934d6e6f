export const UNPACKED: string;
export const MULTIARCH: string;
export function unpackPackages(packages: readonly string[], folder?: string): void;
export function libraryPaths(folder: string): {
  readonly LD_LIBRARY_PATH: string;
  readonly PYTHONPATH: string;
};
