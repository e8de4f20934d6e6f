export const LIBRARIES: Readonly<Record<string, string>>;
export function compileLibrary(
  name: string,
  file: string,
  compiler?: readonly string[],
): Promise<void>;
