import { copySecret } from '../components/clipboard.ts';
import { QrCode } from './qr-code.tsx';

/** A new key for an authenticator app. Only a camera can read it from the screen. */
export function OfferedKey({ url }: { readonly url: string }) {
  const key = new URL(url).searchParams.get('secret') ?? '';
  return (
    <>
      <p>Scan this with an authenticator app on your phone, or paste the key into the app.</p>
      <div class="offered-key" data-once>
        <QrCode label="QR code of your key, to scan with your phone" text={url} />
        <button type="button" onClick={() => void copySecret('The key', Promise.resolve(key))}>
          Copy key
        </button>
      </div>
    </>
  );
}
