import { expect } from 'vitest';
import type { Payload } from '../../../../src/lib/index.ts';
import { fieldName } from '../../../../src/vault/core-operations/settings/recorded-values.ts';
import type { HttpVault } from '../../../api/http/http-vault.ts';
import { RESPELLED_OVER_HTTP } from './kind-exceptions.ts';
import { pick, type TriedSetting, valuesAt } from './tried-setting.ts';

/** Checks that writing what a read has returned changes nothing, as a message and over HTTP. */
export async function expectWrittenBack(
  http: HttpVault,
  setting: TriedSetting,
  label: string,
): Promise<void> {
  const values = await valuesAt(http.vault, setting);
  const { refusal, after } = await setting.send(
    setting.update.name,
    setting.request(values),
    'writing back',
  );
  expect.soft(refusal ?? after.values, `writing back ${label}`).toEqual(values);
  const shown = await readOverHttp(http, setting);
  const { status, text } = await writeOverHttp(http, setting);
  expect
    .soft(status < 300 ? await readOverHttp(http, setting) : text, `HTTP after ${label}`)
    .toEqual({ ...shown, ...('modify_index' in shown && { modify_index: expect.any(Number) }) });
  const isCompared = (field: string) =>
    !RESPELLED_OVER_HTTP[setting.kind.put.name]?.includes(field);
  const written = (await valuesAt(http.vault, setting)) ?? {};
  expect
    .soft(pick(written, isCompared), `values after HTTP and ${label}`)
    .toEqual(pick(values ?? {}, isCompared));
}

async function readOverHttp(
  http: HttpVault,
  { kind, update, path, sent }: TriedSetting,
): Promise<Payload> {
  const readPath = kind.declared.updatedBy ? update.policyPath(sent) : path;
  // Vault's API shows only the first value of a header by default, and an audited header below its name.
  const query = update.name === 'cluster.setPageHeader' ? '?multivalue=true' : '';
  const { data } = (await http.ask(`GET /v1/${readPath}${query}`)).json;
  return update.name === 'audit.setHeader' ? data[String(sent['name'])] : data;
}

/** Sends the body of a read to the same path. */
export async function writeOverHttp(http: HttpVault, setting: TriedSetting, more: Payload = {}) {
  const { kind, update, path, sent } = setting;
  const writePath = kind.declared.identifiedBy ? path : update.policyPath(sent);
  const shown = await readOverHttp(http, setting);
  const always = Object.entries(setting.alwaysSent).map(([name, value]) => [
    fieldName(kind, name),
    value,
  ]);
  const method = update.capability === 'patch' ? 'PATCH' : 'POST';
  return await http.ask(`${method} /v1/${writePath}`, {
    ...Object.fromEntries(always),
    ...shown,
    ...more,
  });
}
