import { Logo } from './logo.tsx';

/** A link in a list of things that can be set up, with a few words about each. */
export function DescribedRow(props: {
  readonly href: string;
  /** What `Logo` shows. */
  readonly type: string;
  readonly title: string;
  readonly about: string;
}) {
  return (
    <li>
      <a href={props.href}>
        <Logo of={props.type} />
        <span class="two-lines">
          <span class="path">{props.title}</span>
          <span class="about">{props.about}</span>
        </span>
      </a>
    </li>
  );
}
