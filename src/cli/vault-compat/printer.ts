import { type Payload, plainNumber, stringifyExactly, vaultDuration } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import type { Invocation } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import type { Options } from '../input/options.ts';
import type { CliIo } from '../io.ts';
import { leaseFields, wrappingFields } from '../output/envelope-fields.ts';
import { printValue } from '../output/print-value.ts';
import { renderSection, renderTable } from '../output/table.ts';

/** Prints responses like `vault`: a table for people, the whole response for programs, or one field. */
export class Printer {
  readonly #io: CliIo;
  readonly #options: Options;

  constructor({ io, options }: Invocation) {
    this.#io = io;
    this.#options = options;
  }

  get isTable(): boolean {
    return this.#format === 'table' || this.#format === 'pretty';
  }

  get #format(): string {
    return (
      this.#options.text('format') ??
      (this.#io.env['VAULT_FORMAT'] || 'table')
    ).toLowerCase();
  }

  line(text: string): void {
    this.#io.out(`${text}\n`);
  }

  /** Prints a success message, except in JSON or YAML, where the exit status is enough. */
  done(text: string): void {
    if (this.isTable) this.line(text);
  }

  /** Prints the document for programs, or the text of `table` for people. */
  async print(document: unknown, table: () => string): Promise<void> {
    if (this.isTable) return this.#io.out(table());
    if (this.#format === 'json') return this.line(stringifyExactly(document ?? null, 2));
    if (this.#format !== 'yaml') throw usageError(`Invalid output format: ${this.#format}`);
    const { yamlOf } = await import('../../formats/yaml/index.ts');
    this.#io.out(yamlOf(document));
  }

  /** Prints a response, or only the field that `-field` names. */
  async envelope(response: http.Envelope): Promise<void> {
    const fields = fieldsOf(response);
    if (await this.fieldOf(response)) return;
    // In JSON and YAML, the warnings are part of the document.
    if (this.isTable) this.warn(response.warnings);
    const { auth, wrap_info, lease_duration: seconds = 0 } = response;
    const refresh = seconds > 0 ? { refresh_interval: vaultDuration(seconds) } : {};
    const wrapping = wrap_info && wrappingRows(fields);
    const rows = {
      ...(leaseFields(response, vaultDuration) ?? refresh),
      ...(auth ? quoted(fields) : (wrapping ?? sorted(fields))),
    };
    await this.print(documentOf(response), () =>
      Object.keys(rows).length === 0 ? '' : keyValues(rows),
    );
  }

  /** Prints data that `vault` prints without their envelope. */
  async data(data: Payload, table: () => string): Promise<void> {
    if (!(await this.field(data))) await this.print(data, table);
  }

  /** Like `field`, for a whole response. */
  fieldOf(response: http.Envelope): Promise<boolean> {
    return this.field(rawFieldsOf(response));
  }

  warn(warnings: readonly string[] | null | undefined): void {
    if (!warnings || warnings.length === 0) return;
    const lines = warnings.map((warning) => `  * ${warning}\n\n`).join('');
    this.#io.err(`WARNING! The following warnings were returned from Vault:\n\n${lines}`);
  }

  /** Prints only the requested field, for programs without a line break. @returns false if no field was requested. */
  async field(data: Payload | null | undefined): Promise<boolean> {
    const name = this.#options.text('field');
    if (name === undefined) return false;
    const value = plainNumber(data?.[name]);
    if (value === undefined || value === null)
      throw usageError(`Field "${name}" not present in secret`);
    if (this.isTable) {
      printValue(this.#io, typeof value === 'string' ? value : goText(value));
    } else if (this.#format === 'json') printValue(this.#io, stringifyExactly(value, 2));
    else await this.print(value, () => '');
    return true;
  }

  /** Prints a list of names, or also their details in further columns. */
  async names(response: http.Envelope<http.List>, { isDetailed = false }): Promise<void> {
    const keys = response.data?.keys ?? [];
    const known = isDetailed ? response.data?.key_info : undefined;
    const columns = keys.flatMap((key) => Object.keys(known?.[key] ?? {}));
    const head = [...new Set(columns)].sort();
    await this.print(isDetailed ? documentOf(response) : keys, () =>
      renderTable(
        ['Keys', ...head],
        keys.map((key) => [key, ...head.map((name) => goText(known?.[key]?.[name] ?? ''))]),
      ),
    );
  }

  async rows(document: unknown, head: readonly string[], rows: readonly (readonly string[])[]) {
    await this.print(document, () => renderTable(head, rows));
  }

  /** Prints a response for programs, or sections with titles for people. */
  async sections(response: http.Envelope, sections: Readonly<Record<string, string>>) {
    await this.print(documentOf(response), () =>
      Object.entries(sections)
        .map(([title, body]) => renderSection(title, body))
        .join('\n'),
    );
  }
}

/** Sorts fields by name, so that scripts find them in the same order as with Vault. */
export function sorted(data: Payload): Payload {
  return Object.fromEntries(Object.entries(data).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Quotes the items of lists as Go does, for the policies of a login. */
export function quoted(data: Payload): Payload {
  const entries = Object.entries(data).map(([name, value]) => [
    name,
    Array.isArray(value) ? `[${value.map((item) => JSON.stringify(item)).join(' ')}]` : value,
  ]);
  return Object.fromEntries(entries);
}

export function keyValues(entries: Payload): string {
  const rows = Object.entries(entries).map(([name, input]) => {
    const value = plainNumber(input);
    return [
      name,
      DURATION.test(name) && typeof value === 'number' ? vaultDuration(value) : goText(input),
    ];
  });
  return renderTable(['Key', 'Value'], rows, 'kept');
}

/** Removes the headers of a table. */
export function withoutHead(table: string): string {
  return table.split('\n').slice(2).join('\n');
}

/** Only this table has colons after its keys, and a time in Go's own format. */
function wrappingRows(fields: Payload): Payload {
  const time = String(fields['wrapping_token_creation_time']).replace(/T(.*)Z$/, ' $1 +0000 UTC');
  const rows = Object.entries({ ...fields, wrapping_token_creation_time: time });
  return Object.fromEntries(rows.map(([name, value]) => [`${name}:`, value]));
}

/** Fields in which `vault` prints a number of seconds as a duration. */
const DURATION = /^(?:.+_)?(?:ttl|period|duration)$|^(?:lease|ttl)_max$/;

/** Formats a value like Go does for an unknown type. */
export function goText(input: unknown): string {
  const value = plainNumber(input);
  if (value === null || value === undefined) return '<nil>';
  if (value === '') return 'n/a';
  if (Array.isArray(value)) return `[${value.map(inner).join(' ')}]`;
  if (typeof value !== 'object') return String(value as string | number);
  const members = Object.entries(value).map(([name, member]) => `${name}:${inner(member)}`);
  return `map[${members.sort().join(' ')}]`;
}

function inner(value: unknown): string {
  return value === '' ? '' : goText(value);
}

/** Returns the part of a response that people read: the fields of a token, of a wrapped response, or the data. */
export function fieldsOf({ auth, wrap_info: wrap, data }: http.Envelope): Payload {
  if (wrap) return wrappingFields(wrap, vaultDuration);
  if (!auth) return data ?? {};
  if (auth.mfa_requirement) return factorsOf(auth.mfa_requirement);
  const meta = Object.entries(auth.metadata ?? {});
  return {
    token: auth.client_token,
    token_accessor: auth.accessor,
    token_duration: auth.lease_duration === 0 ? '∞' : vaultDuration(auth.lease_duration ?? 0),
    token_renewable: auth.renewable,
    token_policies: auth.token_policies ?? auth.policies,
    identity_policies: auth.identity_policies ?? [],
    policies: auth.policies,
    ...Object.fromEntries(meta.map(([name, value]) => [`token_meta_${name}`, value])),
  };
}

/** Returns what `-field` can name. Durations are in seconds, and a secret's own fields hide those of its envelope. */
function rawFieldsOf(response: http.Envelope): Payload {
  const { auth, wrap_info, data, request_id, lease_id, lease_duration, renewable, warnings } =
    response;
  if (wrap_info) return wrappingFields(wrap_info, Number);
  if (auth) return { ...data, ...fieldsOf(response), token_duration: auth.lease_duration };
  const lease = { lease_id, lease_duration, renewable, refresh_interval: lease_duration };
  return { request_id, ...lease, warnings, data, ...data };
}

/** Returns the second factors that a login with a correct password still needs. */
function factorsOf({ mfa_request_id, mfa_constraints }: http.MfaRequirement): Payload {
  const factors = Object.entries(mfa_constraints ?? {}).flatMap(([rule, { any }]) =>
    any.flatMap(({ type, id, uses_passcode, name }) => [
      [`mfa_constraint_${rule}_${type}_id`, id],
      [`mfa_constraint_${rule}_${type}_uses_passcode`, uses_passcode],
      ...(name ? [[`mfa_constraint_${rule}_${type}_name`, name]] : []),
    ]),
  );
  return { mfa_request_id, ...Object.fromEntries(factors) };
}

/** Returns the envelope's members that `vault` prints as JSON, without an empty `auth` or `wrap_info`. */
export function documentOf(response: http.Envelope & { readonly mount_type?: string }): Payload {
  const { request_id, lease_id, lease_duration, renewable, data, warnings, auth, wrap_info } =
    response;
  return {
    request_id: request_id ?? '',
    lease_id: lease_id ?? '',
    lease_duration: lease_duration ?? 0,
    renewable: renewable ?? false,
    data: data ?? null,
    warnings: warnings ?? null,
    ...(auth ? { auth: { identity_policies: null, mfa_requirement: null, ...auth } } : {}),
    ...(wrap_info ? { wrap_info: { wrapped_accessor: '', ...wrap_info } } : {}),
    ...(response.mount_type ? { mount_type: response.mount_type } : {}),
  };
}
