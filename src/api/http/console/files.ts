import { listProgramFolder, readProgramFile, utf8Bytes, utf8Text } from '../../../lib/index.ts';
import type { HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';

const TYPES: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
  woff2: 'font/woff2',
};

/** The Content-Security-Policy: pages load nothing from other sites, and no text can become a script. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "font-src 'self'",
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

const STRICT = {
  'content-security-policy': `${POLICY}; connect-src 'self'`,
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'permissions-policy': 'clipboard-read=(), display-capture=(), camera=(), microphone=()',
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

/** The encodings of the build, smallest first, with the endings of their files. */
const ENCODINGS = [
  ['br', 'br'],
  ['gzip', 'gz'],
] as const;

interface File {
  readonly type: string;
  readonly plain: Uint8Array;
  readonly packed: readonly { readonly encoding: string; readonly bytes: Uint8Array }[];
}

/** The console's built files. They are read on the first request, and cached. */
export class ConsoleFiles {
  readonly #folder: URL;
  #known: ReadonlyMap<string, File> | undefined;

  constructor(folder: URL) {
    this.#folder = folder;
  }

  /**
   * Returns the console's HTML page, which is the same for all URLs.
   * @param others origins of other nodes. The page may ask them whether they serve.
   */
  page(others: readonly string[]): HttpResponse {
    const page = this.#files.get('index.html');
    if (page === undefined) return missing('This build has no console');
    // The page is never cached, because an old copy would request files that a newer node doesn't have.
    const headers = { 'cache-control': 'no-store' };
    if (others.length === 0) return responseOf(page, headers);
    const list = others.join(' ');
    const meta = `<meta name="other-nodes" content="${list}">\n`;
    const text = utf8Text(page.plain).replace('<title>', `${meta}<title>`);
    return responseOf(
      { ...page, plain: utf8Bytes(text) },
      { ...headers, 'content-security-policy': `${POLICY}; connect-src 'self' ${list}` },
    );
  }

  /** Returns a file of the console. Browsers may cache it forever, because its name contains a hash. */
  file({ path, parts }: HttpCall): HttpResponse {
    const file = this.#files.get(path['name'] ?? '');
    if (file === undefined) return missing('There is no such file');
    const stored = {
      'cache-control': 'public, max-age=31536000, immutable',
      vary: 'accept-encoding',
    };
    const accepted = (parts.request.headers.get('accept-encoding') ?? []).join().split(/[\s,;]+/);
    const packed = file.packed.find(({ encoding }) => accepted.includes(encoding));
    if (packed === undefined) return responseOf(file, stored);
    return responseOf(
      { ...file, plain: packed.bytes },
      { ...stored, 'content-encoding': packed.encoding },
    );
  }

  get #files(): ReadonlyMap<string, File> {
    this.#known ??= readFiles(this.#folder);
    return this.#known;
  }
}

function responseOf({ type, plain }: File, more: Readonly<Record<string, string>>): HttpResponse {
  return { status: 200, headers: { 'content-type': type, ...STRICT, ...more }, body: plain };
}

function missing(sentence: string): HttpResponse {
  const headers = { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store' };
  return { status: 404, headers: { ...headers, ...STRICT }, body: utf8Bytes(`${sentence}\n`) };
}

function readFiles(folder: URL): ReadonlyMap<string, File> {
  const names = listProgramFolder(folder);
  return new Map(
    names.flatMap((name) => {
      const type = TYPES[name.split('.').at(-1) ?? ''];
      if (type === undefined) return [];
      const read = (file: string) => readProgramFile(new URL(file, folder));
      const packed = ENCODINGS.filter(([, ending]) => names.includes(`${name}.${ending}`)).map(
        ([encoding, ending]) => ({ encoding, bytes: read(`${name}.${ending}`) }),
      );
      return [[name, { type, plain: read(name), packed }] as const];
    }),
  );
}
