import { useState } from 'preact/hooks';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { exactly, When } from '../components/when.tsx';
import { Authorities, issuersOf } from '../engines/authorities.tsx';
import { Calendar, monthOf } from '../engines/calendar.tsx';
import { CertificateDialog } from '../engines/certificate.tsx';
import { type Ending, endingsIn, FAR_MS } from '../engines/endings.ts';
import { NewAuthority } from '../engines/new-authority.tsx';
import { NewCertificate } from '../engines/new-certificate.tsx';
import { enginesWith } from '../engines/offered.ts';
import { Start } from '../engines/start.tsx';
import { EngineSettings } from '../settings/links.tsx';

const SHOWN = 15;
const SOON_DAYS = 30;

/** Issues certificates from the vault's own authorities, and shows when existing ones expire. */
export function CertificatesPage() {
  const [loaded, again] = useResponse(readCertificates, []);
  // The calendar is hidden while there is no month.
  const [month, setMonth] = useState<number | undefined>(undefined);
  const [day, setDay] = useState<number | undefined>(undefined);
  const [isAll, setAll] = useState(false);
  const [opened, setOpened] = useState<Ending | undefined>(undefined);
  const [adds, setAdds] = useState<'certificate' | 'authority' | undefined>(undefined);
  if (loaded.kind === 'failed')
    return (
      <>
        <PageHead title="Certificates" />
        <Problem error={loaded.error} />
      </>
    );
  if (loaded.value === undefined) return <PageHead title="Certificates" />;
  const { mounts, offered, mayAdd, endings, isPartial, issuers, maySeeEndings } = loaded.value;
  const isNew = issuers.length === 0;
  const wanted = endings.filter(({ endsAtMs }) =>
    day === undefined ? endsAtMs >= (month ?? 0) : dayOf(endsAtMs) === day,
  );
  const visible = isAll ? wanted : wanted.slice(0, SHOWN);
  return (
    <>
      <PageHead title="Certificates">
        {offered.length > 0 && (
          <button type="button" class="strong" onClick={() => setAdds('certificate')}>
            New certificate
          </button>
        )}
      </PageHead>
      {isNew && (
        <Start
          title="Issue your own certificates"
          button={mayAdd ? 'Create a CA' : undefined}
          hasMounts={mounts.length > 0}
          onStart={() => setAdds('authority')}
        >
          The vault becomes a certificate authority (CA) for your domain, and issues certificates in
          seconds.
        </Start>
      )}
      {!isNew && maySeeEndings && (
        <section class="panel">
          <header class="section-head">
            <h2>Next to expire</h2>
            {(endings.length > 0 || month !== undefined) && (
              <button
                type="button"
                onClick={() => {
                  setMonth(month === undefined ? monthOf(endings[0]?.endsAtMs ?? 0) : undefined);
                  setDay(undefined);
                }}
              >
                {month === undefined ? 'Show calendar' : 'Hide calendar'}
              </button>
            )}
          </header>
          {endings.length > 0 && <p class="soft">{summaryOf(endings, isPartial)}</p>}
          {month !== undefined && (
            <Calendar
              title="Expiring certificates"
              month={month}
              onMonth={(next) => {
                setMonth(next);
                setDay(undefined);
              }}
              day={day}
              onDay={setDay}
              entries={endings.map(({ endsAtMs, names }) => ({
                ms: endsAtMs,
                name: names[0] ?? 'Certificate',
              }))}
            />
          )}
          <Table
            caption="Certificates"
            rows={visible}
            keyOf={({ mount, serial }) => `${mount} ${serial}`}
            empty="No certificate expires within a year."
            columns={[
              {
                title: 'Names',
                isName: true,
                show: (certificate) => (
                  <button type="button" class="link" onClick={() => setOpened(certificate)}>
                    {certificate.names.join(', ') || certificate.serial}
                  </button>
                ),
              },
              { title: 'Requested by', show: ({ holder }) => holder },
              { title: 'Expires', show: ({ endsAtMs }) => <When ms={endsAtMs} /> },
            ]}
          />
          <p class="more-rows">
            {wanted.length > visible.length && (
              <button type="button" onClick={() => setAll(true)}>
                Show {wanted.length - visible.length} more
              </button>
            )}
            {day !== undefined && (
              <button type="button" class="quiet" onClick={() => setDay(undefined)}>
                Show all days
              </button>
            )}
            {isPartial && (
              <span>More certificates expire after {exactly(endings.at(-1)?.endsAtMs ?? 0)}.</span>
            )}
          </p>
        </section>
      )}
      {issuers.length > 0 && <Authorities issuers={issuers} />}
      <EngineSettings mounts={mounts} />
      {adds === 'authority' && (
        <NewAuthority mount={mounts[0]} onClose={() => setAdds(undefined)} onDone={again} />
      )}
      {adds === 'certificate' && (
        <NewCertificate
          offered={offered}
          onClose={() => {
            setAdds(undefined);
            again();
          }}
        />
      )}
      {opened !== undefined && (
        <CertificateDialog
          certificate={opened}
          onClose={() => setOpened(undefined)}
          onRevoked={again}
        />
      )}
    </>
  );
}

function summaryOf(endings: readonly Ending[], isPartial: boolean): string {
  const soonMs = Date.now() + SOON_DAYS * 86_400_000;
  const soon = endings.filter(({ endsAtMs }) => endsAtMs <= soonMs).length;
  const count = isPartial ? `At least ${soon}` : soon === 0 ? 'None' : `${soon}`;
  return `${count} ${soon > 1 ? 'expire' : 'expires'} within ${SOON_DAYS} days. Renewed and revoked certificates are left out.`;
}

function dayOf(ms: number): number {
  return new Date(ms).setHours(0, 0, 0, 0);
}

async function readCertificates() {
  const engines = await enginesWith({
    type: 'pki',
    folder: 'roles',
    use: 'issue',
    capabilities: ['update', 'create'],
  });
  const { mounts } = engines;
  const [found, issuers] = await Promise.all([
    Promise.all(mounts.map((mount) => endingsIn(mount, FAR_MS))),
    Promise.all(mounts.map(issuersOf)),
  ]);
  const seen = found.filter((result) => result !== undefined);
  return {
    ...engines,
    issuers: issuers.flat(),
    endings: seen
      .flatMap(({ endings }) => endings)
      .sort((one, other) => one.endsAtMs - other.endsAtMs),
    isPartial: seen.some(({ isPartial }) => isPartial),
    maySeeEndings: seen.length > 0,
  };
}
