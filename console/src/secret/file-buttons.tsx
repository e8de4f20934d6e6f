import { useState } from 'preact/hooks';
import { Problem } from '../components/notice.tsx';
import { useResponse } from '../components/use-response.ts';
import type { SecretLocation } from './location.ts';

interface FileDialogProps {
  /** A secret or a folder. */
  readonly location: SecretLocation;
  readonly onClose: () => void;
}

/** The button that imports a `.env`, JSON or YAML file. Its dialog is loaded on the first click. */
export function ImportButton(props: {
  readonly location: SecretLocation;
  readonly onChange: () => void;
}) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Import
      </button>
      {isOpen && <LoadedImport {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

/** The button that saves a secret or a folder as a file. Its dialog is loaded on the first click. */
export function DownloadButton({ location }: { readonly location: SecretLocation }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Download
      </button>
      {isOpen && <LoadedDownload location={location} onClose={() => setOpen(false)} />}
    </>
  );
}

function LoadedImport(props: FileDialogProps & { readonly onChange: () => void }) {
  const [loaded] = useResponse(() => import('./import-dialog.tsx'), []);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  return loaded.value === undefined ? null : <loaded.value.ImportDialog {...props} />;
}

function LoadedDownload(props: FileDialogProps) {
  const [loaded] = useResponse(() => import('./download-dialog.tsx'), []);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  return loaded.value === undefined ? null : <loaded.value.DownloadDialog {...props} />;
}
