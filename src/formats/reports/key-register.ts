/** A key as `inventory.listKeys` returns it. */
export interface RegisteredKey {
  readonly path: string;
  readonly version: string;
  readonly algorithm: string;
  readonly strengthBits: number;
  readonly purpose: string;
  readonly place: string;
  readonly state: string;
  readonly createdAtMs: number;
  readonly rotatesAtMs: number;
  readonly endsAtMs: number;
  readonly subject: string;
  readonly issuer: string;
  readonly flags: readonly string[];
}

export interface KeyRegister {
  readonly keys: readonly RegisteredKey[];
  readonly unseen: readonly string[];
}

/** Joins all pages of the register. */
export async function readKeyRegister(
  pageAfter: (after: string) => Promise<KeyRegister & { readonly next: string }>,
): Promise<KeyRegister> {
  const pages: KeyRegister[] = [];
  let after = '';
  do {
    const page = await pageAfter(after);
    pages.push(page);
    after = page.next;
  } while (after !== '');
  return {
    keys: pages.flatMap(({ keys }) => keys),
    unseen: [...new Set(pages.flatMap(({ unseen }) => unseen))],
  };
}

/** Formats a time; undefined for 0, which means none. */
export function isoTime(ms: number): string | undefined {
  return ms > 0 ? new Date(ms).toISOString() : undefined;
}

const COLUMNS: Readonly<Record<string, (key: RegisteredKey) => string | undefined>> = {
  path: (key) => key.path,
  version: (key) => key.version,
  algorithm: (key) => key.algorithm,
  'strength bits': (key) => String(key.strengthBits || ''),
  purpose: (key) => key.purpose,
  place: (key) => key.place,
  state: (key) => key.state,
  since: (key) => isoTime(key.createdAtMs),
  'next rotation': (key) => isoTime(key.rotatesAtMs),
  expires: (key) => isoTime(key.endsAtMs),
  subject: (key) => key.subject,
  issuer: (key) => key.issuer,
  flags: (key) => key.flags.join(' '),
};

/** The register as rows. What it could not see is among them, so that a file never looks more complete than it is. */
export function registerRows({ keys, unseen }: KeyRegister): readonly (readonly string[])[] {
  const cells = Object.values(COLUMNS);
  return [
    [...Object.keys(COLUMNS), 'not seen'],
    ...keys.map((key) => [...cells.map((cell) => cell(key) ?? ''), '']),
    ...unseen.map((text) => [...cells.map(() => ''), text]),
  ];
}
