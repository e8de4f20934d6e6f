import { Empty } from '../components/empty.tsx';
import { When } from '../components/when.tsx';
import { isOpen, type Request, RequestState } from './request.tsx';

interface ListedProps<One extends Request> {
  /** Returns the last part of a request's address. */
  readonly keyOf: (request: One) => string;
  readonly addressOf: (request: One) => string;
  readonly sentenceOf: (request: One) => string;
}

/** Open requests, followed by the finished ones. */
export function RequestLists<One extends Request>(
  props: ListedProps<One> & {
    readonly requests: readonly One[];
    /** The text that is shown if there are no open requests. */
    readonly empty: string;
  },
) {
  const { requests, empty, ...listed } = props;
  const open = requests.filter(isOpen);
  const closed = requests.filter((request) => !isOpen(request));
  return (
    <>
      {open.length === 0 && <Empty title="All caught up">{empty}</Empty>}
      <RequestList title="Open" requests={open} {...listed} />
      <RequestList title="Closed" requests={closed} {...listed} />
    </>
  );
}

function RequestList<One extends Request>(
  props: ListedProps<One> & { readonly title: string; readonly requests: readonly One[] },
) {
  const { title, requests, keyOf, sentenceOf, addressOf } = props;
  if (requests.length === 0) return null;
  // The vault lists requests by their ids, which are random.
  const newestFirst = requests.toSorted((a, b) => (b.asked?.atMs ?? 0) - (a.asked?.atMs ?? 0));
  return (
    <section>
      <h2>{title}</h2>
      <ul class="requests">
        {newestFirst.map((item) => (
          <li key={keyOf(item)}>
            <a href={addressOf(item)}>
              <strong>{sentenceOf(item)}</strong>
              <RequestState state={item.state} />
              <span class="about">
                {item.reason === '' ? 'No reason given' : item.reason}
                {item.asked !== undefined && item.asked.atMs !== 0 && (
                  <>
                    {' · '}
                    <When ms={item.asked.atMs} />
                  </>
                )}
              </span>
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}
