/** The SVG path of each icon, on a 16 by 16 grid and in the colour of the text. */
const paths = {
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.4 10.4l3.1 3.1',
  folder:
    'M1.8 4.3c0-.8.6-1.4 1.4-1.4h2.6l1.7 1.8h5.3c.8 0 1.4.6 1.4 1.4v5.6c0 .8-.6 1.4-1.4 1.4H3.2c-.8 0-1.4-.6-1.4-1.4z',
  secret:
    'M5.2 7.6a3.1 3.1 0 1 0 0 6.2 3.1 3.1 0 0 0 0-6.2M7.5 8.5l6-6M11.5 4.5l2.2 2.2M9.6 6.4l1.4 1.4',
  engine: 'M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3',
  settings:
    'M2 5h7M12.5 5H14M2 11h1.5M7 11h7M10.8 3.3a1.7 1.7 0 1 0 0 3.4 1.7 1.7 0 0 0 0-3.4M5.2 9.3a1.7 1.7 0 1 0 0 3.4 1.7 1.7 0 0 0 0-3.4',
  plus: 'M8 3v10M3 8h10',
  menu: 'M2.5 4.5h11M2.5 8h11M2.5 11.5h11',
  person:
    'M8 2.5a2.6 2.6 0 1 0 0 5.2 2.6 2.6 0 0 0 0-5.2M2.8 13.5c.5-2.6 2.5-3.8 5.2-3.8s4.7 1.2 5.2 3.8',
  people:
    'M5.8 3a2.3 2.3 0 1 0 0 4.6 2.3 2.3 0 0 0 0-4.6M1.3 13c.4-2.3 2.1-3.4 4.5-3.4s4.1 1.1 4.5 3.4M10.2 3.2a2.3 2.3 0 0 1 0 4.2M12 9.9c1.5.4 2.4 1.5 2.7 3.1',
  program: 'M2 3h12v10H2zM2 5.8h12M4.5 8l1.8 1.6-1.8 1.6M8 11.2h3',
  door: 'M9.5 2.5h4v11h-4M2.5 8h7M6.8 5.2L9.6 8l-2.8 2.8',
  upload: 'M8 10.5v-8M5 5.3l3-3 3 3M2.5 10.5v3h11v-3',
  download: 'M8 2.5v8M5 7.7l3 3 3-3M2.5 10.5v3h11v-3',
  close: 'M4 4l8 8M12 4l-8 8',
  down: 'M4 6.2l4 4 4-4',
  warning: 'M8 2.5l6 11H2zM8 6.5v3M8 11.6v.1',
  done: 'M3 8.5l3.3 3.3L13 5',
  approve: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M5.5 8.2l1.8 1.8 3.3-3.6',
  list: 'M5.5 4h8M5.5 8h8M5.5 12h8M2.5 4h.1M2.5 8h.1M2.5 12h.1',
  node: 'M8 2l5.5 3v6L8 14l-5.5-3V5zM8 8v6M8 8l5.5-3M8 8L2.5 5',
  letter: 'M2 4h12v8.5H2zM2.3 4.3L8 9l5.7-4.7',
  alarm: 'M8 2.5a4 4 0 0 1 4 4v3l1.5 2.5h-11L4 9.5v-3a4 4 0 0 1 4-4M6.7 14h2.6',
  send: 'M14 2L7 9M14 2l-4.5 12L7 9 2 6.5z',
  star: 'M8 2l1.8 3.8 4.2.5-3.1 2.9.8 4.1L8 11.3l-3.7 2 .8-4.1L2 6.3l4.2-.5z',
  copies: 'M5.5 5.5h8v8h-8zM5.5 10.5h-3v-8h8v3',
  dice: 'M2.5 2.5h11v11h-11zM5.5 5.5h.1M10.5 5.5h.1M8 8h.1M5.5 10.5h.1M10.5 10.5h.1',
  act: 'M9 1.5L3 9h4.5L7 14.5 13 7H8.5z',
  plug: 'M6 1.8V5M10 1.8V5M3.8 5h8.4v2.6a4.2 4.2 0 0 1-8.4 0zM8 11.8v2.5',
  lock: 'M3.5 7.5h9v6h-9zM5.5 7.5v-2a2.5 2.5 0 0 1 5 0v2M8 10v1.5',
  backup: 'M2.5 3h11v3h-11zM3.5 6v7h9V6M6.5 8.5h3',
  load: 'M2.5 13.5h11M4 11V8M7 11V4M10 11V6.5M13 11V2.5',
  database:
    'M2.8 4.3c0-1.2 2.3-2 5.2-2s5.2.8 5.2 2-2.3 2-5.2 2-5.2-.8-5.2-2v7.4c0 1.2 2.3 2 5.2 2s5.2-.8 5.2-2V4.3M2.8 8c0 1.2 2.3 2 5.2 2s5.2-.8 5.2-2',
  certificate:
    'M2.5 2.5h11v7.5H9M5.5 10h-3V2.5M5 5.2h6M7.2 8.2a2 2 0 1 0 0 4 2 2 0 0 0 0-4M6 12v2.5l1.2-.8 1.2.8V12',
  terminal: 'M2 3h12v10H2zM4.5 6l2 2-2 2M8 10.2h3.2',
  rotate: 'M13 6.5A5.3 5.3 0 0 0 3.4 5M3 9.5a5.3 5.3 0 0 0 9.6 1.5M3.2 2.3V5h2.7M12.8 13.7V11h-2.7',
  eye: 'M1.8 8C3.2 5.3 5.4 4 8 4s4.8 1.3 6.2 4c-1.4 2.7-3.6 4-6.2 4S3.2 10.7 1.8 8M8 6.3a1.7 1.7 0 1 0 0 3.4 1.7 1.7 0 0 0 0-3.4',
} as const;

export type IconName = keyof typeof paths;

/** An icon. It is hidden from screen readers, because the text beside it or the button's label says the same. */
export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class={name === 'folder' ? 'icon folder' : 'icon'} viewBox="0 0 16 16" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
