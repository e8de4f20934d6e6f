import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import {
  isSignedBy,
  pemBlocks,
  type ReadCertificate,
  readCertificate,
  readCrlDetails,
  readPublicKey,
  required,
  toPem,
} from '../../../formats/x509/index.ts';
import {
  equalBytes,
  errorMessage,
  StrongroomError,
  savedText,
  takeProcessLock,
} from '../../../lib/index.ts';
import { type Draft, isSignedDraft } from '../transcript/index.ts';

const ROOT_FILE = 'root.pem';
const issuedFile = (serial: string): string => `intermediate-${serial}.pem`;

/**
 * Everything that an offline root has signed. The files are public, and none is ever replaced. Each is checked against
 * the key in the HSM when it is read, so only the loss of the newest CRLs can go unnoticed.
 */
export class AuthorityFolder {
  readonly path: string;
  readonly #publicKey: Uint8Array;

  constructor(path: string, publicKey: Uint8Array) {
    this.path = path;
    this.#publicKey = publicKey;
  }

  root(): ReadCertificate {
    const root = readCertificate(this.#read(ROOT_FILE));
    if (equalBytes(root.publicKey, this.#publicKey)) return root;
    throw this.#unusable(ROOT_FILE, 'it is the certificate of another key');
  }

  hasIssued(serial: string): boolean {
    return existsSync(join(this.path, issuedFile(serial)));
  }

  /** The CRL with the highest signed number, whatever number its file has. */
  latestCrl(): Uint8Array | undefined {
    return readdirSync(this.path)
      .filter((name) => /^crl-\d+\.pem$/i.test(name))
      .map((name) => this.#read(name))
      .sort((a, b) => readCrlDetails(a).number - readCrlDetails(b).number)
      .at(-1);
  }

  /** Signs and stores a draft. After an interruption it returns the stored result, and does not sign again. */
  async signOnce(
    draft: Draft,
    sign: () => Promise<Uint8Array>,
  ): Promise<{ readonly file: string; readonly signed: Uint8Array }> {
    const file = fileOf(draft);
    const path = join(this.path, file);
    this.#write(() => mkdirSync(this.path, { recursive: true }));
    using lock = takeProcessLock(join(this.path, 'in-use'));
    if (lock === undefined)
      throw this.#unusable(file, 'another ceremony is signing; resume afterwards');
    if (existsSync(path)) {
      const stored = this.#read(file);
      if (isSignedDraft(stored, draft)) return { file, signed: stored };
      throw this.#unusable(
        file,
        'another ceremony has signed it since this draft; begin again with a new --folder',
      );
    }
    const signed = await sign();
    if (!isSignedDraft(signed, draft))
      throw this.#unusable(file, 'the HSM did not sign with the key of the draft');
    const pem = toPem(signed, draft.what === 'crl' ? 'X509 CRL' : 'CERTIFICATE');
    this.#write(() => {
      writeFileSync(`${path}.new`, `${pem}\n`, { flush: true });
      renameSync(`${path}.new`, path);
    });
    return { file, signed };
  }

  #read(file: string): Uint8Array {
    try {
      const text = savedText(readFileSync(join(this.path, file))) ?? '';
      const { der } = required(pemBlocks(text)[0]);
      if (isSignedBy(der, readPublicKey(this.#publicKey))) return der;
    } catch (cause) {
      throw this.#unusable(file, `${errorMessage(cause)}; restore the folder from its latest copy`);
    }
    throw this.#unusable(file, 'the key in this HSM has not signed it');
  }

  #write(write: () => void): void {
    try {
      write();
    } catch (cause) {
      throw new StrongroomError(
        'cli.file-unwritable',
        `Cannot write in ${this.path}: ${errorMessage(cause)}`,
        { cause },
      );
    }
  }

  #unusable(file: string, why: string): StrongroomError {
    return new StrongroomError('ceremony.stopped', `Cannot use ${join(this.path, file)}: ${why}`);
  }
}

function fileOf({ what, unsigned }: Draft): string {
  if (what === 'root') return ROOT_FILE;
  const bytes = Buffer.from(unsigned, 'base64');
  return what === 'crl'
    ? `crl-${readCrlDetails(bytes).number}.pem`
    : issuedFile(readCertificate(bytes).serial);
}
