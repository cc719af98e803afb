import { styleText } from 'node:util';

export type Colour = 'green' | 'yellow' | 'red' | 'magenta' | 'cyan' | 'dim' | 'bold';

/** Gives a text its color, or leaves it as it is. */
export type Paint = (colour: Colour, text: string) => string;

export const plain: Paint = (_, text) => text;

/** Colors if the output is a terminal that shows them, unless `NO_COLOR` is set (https://no-color.org). */
export function paintFor(interactive: boolean, env: Readonly<Record<string, string | undefined>>): Paint {
  return interactive && !env['NO_COLOR'] ? (colour, text) => styleText(colour, text, { validateStream: false }) : plain;
}
