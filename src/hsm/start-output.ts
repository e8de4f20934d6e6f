const CHARS_MAX = 8000;
/** A line that may quote a credential from the module's own configuration file, or a URL with one. */
const ASSIGNS_SECRET = /(?:pin|pass|pwd|secret|credential)[\w-]*["']?\s*[:=>]|:\/\/\S*@/i;

/** The beginning of what a module prints before it gets a PIN from us. It may have secrets from elsewhere. */
export class StartOutput {
  readonly #secrets: readonly string[];
  #text = '';

  constructor(secrets: readonly string[]) {
    // AWS CloudHSM splits its PIN into a user and a password.
    this.#secrets = secrets.flatMap((secret) => secret.split(/[:\r\n]/)).filter(Boolean);
  }

  add(chunk: Buffer): void {
    if (this.#text.length <= CHARS_MAX) this.#text += chunk.toString();
  }

  /** The output without the lines that may contain a secret. */
  text(): string {
    const lines = this.#text.slice(0, CHARS_MAX).split('\n');
    // A part of a secret would not be recognised.
    if (this.#text.length > CHARS_MAX) lines.pop();
    const isSecret = (line: string) =>
      ASSIGNS_SECRET.test(line) || this.#secrets.some((secret) => line.includes(secret));
    return lines
      .map((line) => (isSecret(line) ? '(a line that may contain a secret)' : line))
      .join('\n')
      .trim();
  }
}
