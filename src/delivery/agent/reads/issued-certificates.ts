import { createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { writeFile } from '../../files/index.ts';
import { certificatePartsOf, type Known, keyOfNeed, type Need } from '../../templates/index.ts';
import type { Answer } from './found.ts';

const PRIVATE_KEY = /-----BEGIN ([A-Z0-9 ]*PRIVATE KEY)-----[^-]+-----END \1-----/g;
/** A certificate is replaced when this part of its lifetime is left. */
const LEFT_PART = 1 / 9;

/** The public part of a response of the PKI engine. */
interface Issued {
  readonly certificate: string;
  readonly chain: string;
  readonly hasKey: boolean;
}

/**
 * Lets the next agent reuse the certificates in rendered files. A certificate doesn't say which request it answered, so
 * a hidden record beside each file does. Without a record that fits, a new certificate is issued.
 */
export class IssuedCertificates {
  readonly #server: string;

  /** @param server the addresses and the namespace, which are a part of each request. */
  constructor(server: string) {
    this.#server = server;
  }

  /** Records the certificates that a file was rendered from. */
  async record(file: string, used: readonly Need[], known: Known): Promise<void> {
    const needs = used.filter(({ kind }) => kind === 'certificate');
    if (needs.length === 0) return;
    const entries = needs.map((need): [string, Issued] => {
      const { Cert, Key, CAChain } = certificatePartsOf(known(need));
      return [this.#idOf(need), { certificate: Cert, chain: CAChain.join(''), hasKey: Key !== '' }];
    });
    const content = JSON.stringify(Object.fromEntries(entries));
    await writeFile({ path: recordPathOf(file), content, makesFolders: true });
  }

  /** Returns the certificate of this very request, if it is not due yet, and the files still have it with its key. */
  async find(need: Need, files: readonly string[], nowMs: number): Promise<Answer | undefined> {
    const texts = await Promise.all(files.map((file) => readFile(file, 'utf8').catch(() => '')));
    for (const file of files) {
      try {
        const record: Readonly<Record<string, Issued>> = JSON.parse(
          await readFile(recordPathOf(file), 'utf8'),
        );
        const issued = record[this.#idOf(need)];
        const answer = issued && reusable(issued, texts.join('\n'), nowMs);
        if (answer !== undefined) return answer;
      } catch {
        // The record is missing or damaged.
      }
    }
    return undefined;
  }

  /** A hash, because the arguments may come from secrets. */
  #idOf(need: Need): string {
    return createHash('sha256')
      .update(`${this.#server}\0${keyOfNeed(need)}`)
      .digest('hex');
  }
}

function recordPathOf(file: string): string {
  return join(dirname(file), `.${basename(file)}.issued`);
}

function reusable(issued: Issued, text: string, nowMs: number): Answer | undefined {
  const bare = (pem: string) => pem.replace(/\s/g, '');
  if (!bare(text).includes(bare(issued.certificate))) return undefined;
  const certificate = new X509Certificate(issued.certificate);
  const key = issued.hasKey ? text.match(PRIVATE_KEY)?.find((one) => fits(certificate, one)) : '';
  const fromMs = Date.parse(certificate.validFrom);
  const toMs = Date.parse(certificate.validTo);
  const goodForMs = toMs - (toMs - fromMs) * LEFT_PART - nowMs;
  if (key === undefined || goodForMs <= 0) return undefined;
  return { found: [issued.certificate, key, issued.chain].join('\n'), goodForMs };
}

function fits(certificate: X509Certificate, key: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
