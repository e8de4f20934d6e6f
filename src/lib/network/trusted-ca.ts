import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { errorMessage } from '../errors/error-message.ts';
import { readCaFile } from '../files/blank-file.ts';
import { savedLines } from '../text/saved-text.ts';

/** The CAs to trust instead of the system's: as PEM, or in a file that may be replaced. */
export type TrustedCa = string | readonly string[] | CaFile;

/** A file or folder of CAs that is read for each new connection, so that a replaced CA needs no restart. */
export class CaFile {
  readonly path: string;
  #pems: readonly string[];
  #fault: string | undefined;

  /** @param pems its content, if the caller has read it. @throws Error if it is unreadable or blank. */
  constructor(path: string, pems: readonly string[] = [readCaFile(path)]) {
    this.path = resolve(path);
    this.#pems = pems;
  }

  /** Returns the last complete content, because a half-written file must not stop a program. */
  read(): readonly string[] {
    try {
      const stats = statSync(this.path);
      // A pipe can be read only once.
      if (!stats.isFile() && !stats.isDirectory()) return this.#pems;
      const pems = stats.isFile() ? [readCaFile(this.path)] : readCaFolder(this.path);
      if (pems.length === 0 && this.#pems.length > 0) throw new Error('it has no certificate');
      for (const pem of pems) if (!this.#pems.includes(pem)) requireCertificates(pem);
      this.#pems = pems;
      this.#fault = undefined;
    } catch (error) {
      const fault = `Cannot use ${this.path}, so its previous CAs stay trusted: ${errorMessage(error)}`;
      if (fault !== this.#fault) process.emitWarning(fault);
      this.#fault = fault;
    }
    return this.#pems;
  }
}

/** The TLS option for one new connection. */
export function caOption(ca: TrustedCa | undefined): { ca?: string | string[] } {
  if (ca === undefined) return {};
  return { ca: typeof ca === 'string' ? ca : [...(ca instanceof CaFile ? ca.read() : ca)] };
}

export const caText = (ca: TrustedCa | undefined): string => [caOption(ca).ca].flat().join('\n');

export function readCaFolder(folder: string): readonly string[] {
  const names = readdirSync(folder).filter((name) => /\.(?:pem|crt|cer)$/i.test(name));
  return names.map((name) => savedLines(readFileSync(join(folder, name))));
}

/** TLS would silently ignore a certificate that is cut off. */
function requireCertificates(pem: string): void {
  const blocks = pem.match(/^-----BEGIN [\w ]*CERTIFICATE-----[^-]*.*/gm) ?? [pem];
  try {
    for (const block of blocks) void new X509Certificate(block);
  } catch (cause) {
    throw new Error('a certificate is incomplete or not in PEM', { cause });
  }
}
