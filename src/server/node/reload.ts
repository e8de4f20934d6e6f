import { hasCode } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { FileSink } from '../../plugins/audit-sinks/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { LiveConfig, SealSlotConfig } from '../config/index.ts';
import { type AskPin, slotConfigOf } from '../keys/slots.ts';
import type { OwnCertificate } from '../serving/ports/api-certificate.ts';

interface Served {
  readonly sinks: readonly Pick<FileSink, 'name' | 'reopen'>[];
  readonly seal: Pick<Seal, 'learn'>;
  readonly certificate: Pick<OwnCertificate, 'follow'> | undefined;
}

/**
 * Handles SIGHUP, which log rotation sends after it has moved the audit files. The node opens those files by their
 * names again, and reads its configuration and the certificate that it names again. A signal during the start takes
 * effect as soon as the node serves. The node continues even if something fails.
 */
export class Reload implements Disposable {
  readonly #config: LiveConfig;
  readonly #askPin: AskPin;
  readonly #log: Logger;
  #served: Served | undefined;
  /** New slots that were read before there was a seal; undefined if no signal came so early. */
  #early: readonly SealSlotConfig[] | undefined;
  readonly #onSignal = () => this.run();

  constructor(config: LiveConfig, askPin: AskPin, log: Logger) {
    this.#config = config;
    this.#askPin = askPin;
    this.#log = log;
    process.on('SIGHUP', this.#onSignal);
  }

  serves(served: Served): void {
    this.#served = served;
    if (this.#early === undefined) return;
    for (const sink of served.sinks) this.#reopen(sink);
    this.#learn(this.#early);
    this.#early = undefined;
  }

  run(): void {
    if (this.#served === undefined) this.#early ??= [];
    for (const sink of this.#served?.sinks ?? []) this.#reopen(sink);
    void this.#served?.certificate?.follow();
    try {
      this.#readConfig();
    } catch (error) {
      if (!hasCode(error, 'config.invalid', 'config.unreadable')) throw error;
      const { code, message } = error;
      this.#log.error({ error: { code, message } }, 'Kept the previous configuration');
    }
  }

  [Symbol.dispose](): void {
    process.off('SIGHUP', this.#onSignal);
  }

  #reopen(sink: Pick<FileSink, 'name' | 'reopen'>): void {
    sink.reopen().then(
      () => this.#log.info({ sink: sink.name }, 'Reopened the audit file'),
      (error: unknown) =>
        this.#log.error({ sink: sink.name, error: String(error) }, 'Kept the old audit file'),
    );
  }

  #learn(slots: readonly SealSlotConfig[]): void {
    for (const slot of slots) {
      this.#served?.seal.learn(slotConfigOf(slot, this.#config.current, this.#askPin));
    }
  }

  #readConfig(): void {
    const { slots, later } = this.#config.readAgain();
    if (this.#early === undefined) this.#learn(slots);
    else this.#early = [...this.#early, ...slots];
    const newSlots = slots.map(({ name }) => name);
    this.#log.info({ newSlots }, 'Reloaded the configuration: new seal slots are in effect');
    if (later.length === 0) return;
    this.#log.warn(
      { settings: later },
      'These settings have changed and take effect at the next start',
    );
  }
}
