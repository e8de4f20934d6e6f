/** Files as values, as on the command line: UTF-8 text is stored as it is, and anything else as base64. */
import { useState } from 'preact/hooks';
import { FormDialog } from '../components/dialog.tsx';
import { CheckField } from '../components/field.tsx';
import { Icon } from '../components/icon.tsx';
import { saveFile } from '../components/save-file.ts';
import { showToast } from '../components/toast.tsx';
import { base64Of, bytesOf } from './kv.ts';

const SECRET_BYTES_MAX = 1024 * 1024;

export function UploadButton(props: {
  readonly field: string;
  readonly onFile: (name: string, value: string) => void;
}) {
  const read = async (file: File) => {
    const bytes = new Uint8Array(await file.slice(0, SECRET_BYTES_MAX).arrayBuffer());
    const text = asText(bytes);
    const value = text ?? base64Of(bytes);
    if (Math.max(file.size, value.length) >= SECRET_BYTES_MAX)
      return showToast(
        'This file is too large. A secret holds 1 MiB of text, or 768 KiB of binary data',
      );
    props.onFile(file.name, value);
    if (text === undefined) showToast(`${file.name} is binary, so its value is base64`);
  };
  const choose = () => {
    const input = Object.assign(document.createElement('input'), { type: 'file' });
    input.addEventListener('change', () => {
      for (const file of input.files ?? [])
        read(file).catch(() => showToast('Cannot read this file'));
    });
    input.click();
  };
  return (
    <button
      type="button"
      class="icon-only"
      aria-label={`Upload a file as ${props.field}`}
      title="Upload a file"
      onClick={choose}
    >
      <Icon name="upload" />
    </button>
  );
}

/** Whether a value may be a binary file. Only the user knows, because a random key looks the same. */
export function mayBeBinary(value: string): boolean {
  const joined = value.replace(/\r?\n/g, '');
  const isBase64 = joined.length % 4 === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(joined);
  return isBase64 && asText(bytesOf(joined)) === undefined;
}

export function DecodeDialog(props: {
  readonly name: string;
  readonly value: string;
  readonly onClose: () => void;
}) {
  const { name, value, onClose } = props;
  const [isDecoded, setDecoded] = useState(true);
  const save = async () => saveFile(name, isDecoded ? bytesOf(value) : value);
  return (
    <FormDialog title={`Download ${name}`} button="Download" onSubmit={save} onClose={onClose}>
      <p>This value looks like a binary file in base64.</p>
      <CheckField label="Decode it" isChecked={isDecoded} onValue={setDecoded} />
    </FormDialog>
  );
}

function asText(bytes: Uint8Array): string | undefined {
  try {
    const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
    return bytes.includes(0) ? undefined : decoder.decode(bytes);
  } catch {
    return undefined;
  }
}
