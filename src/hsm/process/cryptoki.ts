import pkcs11 from 'pkcs11js';
import { errorMessage } from '../../lib/index.ts';
import { CKR, returnValue } from './return-values.ts';

/** A failed PKCS#11 call, with the name of the function and its return value. */
export class CryptokiError extends Error {
  override readonly name = 'CryptokiError';
  readonly method: string;
  readonly code: number;

  constructor(method: string, code: number) {
    super(`${method} returned ${returnValue(code).name} (0x${code.toString(16)})`);
    this.method = method;
    this.code = code;
  }
}

/** The shared library could not be loaded, or is not a PKCS#11 module. */
export class ModuleLoadError extends Error {
  override readonly name = 'ModuleLoadError';
}

export type Handle = Buffer;
export type Attribute = pkcs11.Attribute;
export type Mechanism = pkcs11.Mechanism;

const FIND_MAX = 16;
/** The longest signature: that of an RSA key of 4096 bits. */
const SIGNATURE_BYTES_MAX = 512;

/**
 * Wraps the binding and adds safeguards that it lacks. Calls are synchronous wherever possible, because the
 * asynchronous ones do not keep their buffers alive. Every failure has its return value, although some calls throw
 * plain errors. The module is initialised with locking, and its object is never garbage-collected, because that would
 * unload the module. It runs in an HSM process, where blocking is allowed.
 */
export class Cryptoki {
  // The module is referenced for the life of the process, because a garbage-collected one silently closes every
  // session.
  readonly #module: pkcs11.PKCS11;
  #writesOnly = false;
  /** See `HsmCalls.mayHaveLeaked`. */
  mayHaveLeaked = false;
  /** Called with each new session, for modules whose sessions don't share a login. */
  onSession: ((session: Handle) => void) | undefined;

  private constructor(module: pkcs11.PKCS11) {
    this.#module = module;
  }

  /**
   * Loads and initialises a PKCS#11 module.
   * @throws ModuleLoadError if the library is missing or is not a PKCS#11 module.
   * @throws CryptokiError if it cannot be initialised.
   */
  static load(path: string, libraryParameters?: string): Cryptoki {
    const module = new pkcs11.PKCS11();
    try {
      module.load(path);
    } catch (cause) {
      throw new ModuleLoadError(errorMessage(cause), { cause });
    }
    const cryptoki = new Cryptoki(module);
    // Without the flag, the module would be started without locking. The trailing space is necessary because the
    // binding drops the last character.
    cryptoki.call('C_Initialize', (m) =>
      m.C_Initialize({
        flags: pkcs11.CKF_OS_LOCKING_OK,
        ...(libraryParameters === undefined ? {} : { libraryParameters: `${libraryParameters} ` }),
      }),
    );
    return cryptoki;
  }

  /** Makes one raw call. @throws CryptokiError */
  call<T>(method: string, run: (module: pkcs11.PKCS11) => T): T {
    try {
      return run(this.#module);
    } catch (error) {
      const failure = asCryptokiError(method, error);
      const isGeneral = failure instanceof CryptokiError && failure.code === CKR.GENERAL_ERROR;
      if (isGeneral && method === 'C_GenerateKeyPair') this.mayHaveLeaked = true;
      throw failure;
    }
  }

  openSession(slot: Handle, writable: boolean): Handle {
    const session = this.#open(slot, writable);
    this.onSession?.(session);
    return session;
  }

  /** Opens a session, or a writable one if that fails, because AWS CloudHSM refuses read-only sessions. */
  #open(slot: Handle, writable: boolean): Handle {
    const open = (flags: number): Handle =>
      this.call('C_OpenSession', (m) => m.C_OpenSession(slot, pkcs11.CKF_SERIAL_SESSION | flags));
    if (writable || this.#writesOnly) return open(pkcs11.CKF_RW_SESSION);
    try {
      return open(0);
    } catch (error) {
      if (!(error instanceof CryptokiError) || error.code !== CKR.FUNCTION_FAILED) throw error;
      const session = open(pkcs11.CKF_RW_SESSION);
      this.#writesOnly = true;
      return session;
    }
  }

  /** Runs `task` in its own session, because a failed operation would make a shared one unusable. */
  withSession<T>(slot: Handle, writable: boolean, task: (session: Handle) => T): T {
    const session = this.openSession(slot, writable);
    try {
      return task(session);
    } finally {
      try {
        this.call('C_CloseSession', (m) => m.C_CloseSession(session));
      } catch {
        // An error on closing is ignored, because the session may be closed already and the task's result matters more.
      }
    }
  }

  /** Finds up to FIND_MAX matching objects. */
  find(session: Handle, template: readonly Attribute[]): readonly Handle[] {
    this.call('C_FindObjectsInit', (m) => m.C_FindObjectsInit(session, [...template]));
    try {
      return this.call('C_FindObjects', (m) => m.C_FindObjects(session, FIND_MAX));
    } finally {
      this.call('C_FindObjectsFinal', (m) => m.C_FindObjectsFinal(session));
    }
  }

  /** Reads one attribute at a time, because one sensitive attribute makes a request for several fail. */
  attribute(session: Handle, object: Handle, type: number): Buffer {
    const [response] = this.call('C_GetAttributeValue', (m) =>
      m.C_GetAttributeValue(session, object, [{ type }]),
    );
    // For an absent attribute, NetHSM reports success without a value.
    if (response?.value === undefined)
      throw new CryptokiError('C_GetAttributeValue', CKR.ATTRIBUTE_TYPE_INVALID);
    return response.value;
  }

  /** Destroys objects. Some may be gone already, because NetHSM destroys both keys of a pair at once. */
  destroy(session: Handle, objects: readonly Handle[]): void {
    const gone: readonly number[] = [CKR.OBJECT_HANDLE_INVALID, CKR.KEY_HANDLE_INVALID];
    for (const [at, object] of objects.entries()) {
      try {
        this.call('C_DestroyObject', (m) => m.C_DestroyObject(session, object));
      } catch (error) {
        if (at === 0 || !(error instanceof CryptokiError) || !gone.includes(error.code))
          throw error;
      }
    }
  }

  encrypt(session: Handle, mechanism: Mechanism, key: Handle, data: Uint8Array): Uint8Array {
    this.call('C_EncryptInit', (m) => m.C_EncryptInit(session, mechanism, key));
    return this.call('C_Encrypt', (m) => {
      const input = Buffer.from(data);
      return Uint8Array.from(m.C_Encrypt(session, input, Buffer.alloc(input.length + 512)));
    });
  }

  decrypt(session: Handle, mechanism: Mechanism, key: Handle, data: Uint8Array): Uint8Array {
    this.call('C_DecryptInit', (m) => m.C_DecryptInit(session, mechanism, key));
    return this.call('C_Decrypt', (m) => {
      const input = Buffer.from(data);
      // The output buffer fits the whole ciphertext, because some modules require that although the result is shorter.
      const out = Buffer.alloc(input.length + 16);
      try {
        return Uint8Array.from(m.C_Decrypt(session, input, out));
      } finally {
        out.fill(0);
      }
    });
  }

  signNow(session: Handle, mechanism: Mechanism, key: Handle, data: Uint8Array): Uint8Array {
    this.call('C_SignInit', (m) => m.C_SignInit(session, mechanism, key));
    return this.call('C_Sign', (m) =>
      Uint8Array.from(m.C_Sign(session, Buffer.from(data), Buffer.alloc(SIGNATURE_BYTES_MAX))),
    );
  }

  /** Signs without blocking the process. The session cannot be used until then. */
  async sign(
    session: Handle,
    mechanism: Mechanism,
    key: Handle,
    data: Uint8Array,
  ): Promise<Uint8Array> {
    this.call('C_SignInit', (m) => m.C_SignInit(session, mechanism, key));
    return await this.#work('C_Sign', data, SIGNATURE_BYTES_MAX, (input, out) =>
      this.#module.C_SignAsync(session, input, out),
    );
  }

  /** Decrypts without blocking the process. The session cannot be used until it is done. */
  async decryptMeanwhile(
    session: Handle,
    mechanism: Mechanism,
    key: Handle,
    data: Uint8Array,
  ): Promise<Uint8Array> {
    this.call('C_DecryptInit', (m) => m.C_DecryptInit(session, mechanism, key));
    return await this.#work('C_Decrypt', data, data.length + 16, (input, out) =>
      this.#module.C_DecryptAsync(session, input, out),
    );
  }

  async #work(
    method: string,
    data: Uint8Array,
    outBytes: number,
    run: (input: Buffer, out: Buffer) => Promise<Buffer>,
  ): Promise<Uint8Array> {
    const [input, out] = [Buffer.from(data), Buffer.alloc(outBytes)];
    try {
      return Uint8Array.from(await run(input, out));
    } catch (error) {
      throw asCryptokiError(method, error);
    } finally {
      // The module uses these buffers until now, and the binding does not keep them alive, so this reference does.
      input.fill(0);
      out.fill(0);
    }
  }
}

/** Returns the PKCS#11 return value of an attempt. */
export function responseOf(attempt: () => void): number {
  try {
    attempt();
    return CKR.OK;
  } catch (error) {
    if (error instanceof CryptokiError) return error.code;
    throw error;
  }
}

function asCryptokiError(method: string, error: unknown): unknown {
  const code = codeOf(error);
  return code === undefined ? error : new CryptokiError(method, code);
}

/** Extracts the PKCS#11 return value of an error. Some errors of the binding have it only in their text. */
function codeOf(error: unknown): number | undefined {
  if (!(error instanceof Error)) return undefined;
  if ('code' in error && typeof error.code === 'number' && error.code > 0) return error.code;
  const found = /CKR_\w+:(\d+)/.exec(error.message);
  return found?.[1] === undefined ? undefined : Number(found[1]);
}
