// `node scripts/recording.mjs [FROM [TO]]`: records a lab's deploy, review and upgrade of OpenBao as docs/recording.svg.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import xterm from '@xterm/headless';
import { execa } from 'execa';
import { root } from './setup/child.mjs';

const [from = '2.7.1', to] = process.argv.slice(2);
const [COLUMNS, ROWS, WIDTH, HEIGHT, MARGIN] = [110, 30, 7.8, 17, 14];
const COLORS = ['#8b949e', '#ff7b72', '#56d364', '#e3b341', '#79c0ff', '#d2a8ff', '#56d4dd', '#e6edf3'];
/** Seconds for which a frame is shown while a command runs, and after its end. */
const [BRIEF, HELD] = [0.25, 5];

const cwd = mkdtempSync(join(tmpdir(), 'lab-'));
const env = { PATH: `${cwd}/node_modules/.bin:${process.env.PATH}`, TERM: 'xterm', CI: undefined, NO_COLOR: undefined };
const run = execa({ cwd, env });
/** @type {{ lines: string[], seconds: number }[]} */
const frames = [];

mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true });
for (const name of ['cdktf', 'constructs', 'tsx'])
  symlinkSync(join(root, 'node_modules', name), join(cwd, 'node_modules', name));
symlinkSync(root, join(cwd, 'node_modules/quorate'));
symlinkSync(join(root, 'bin/quorate.mjs'), join(cwd, 'node_modules/.bin/quorate'));
writeFileSync(join(cwd, 'package.json'), '{}');
try {
  await run`quorate init --yes --no-install`;
  const stack = join(cwd, 'stacks/lab.ts');
  writeFileSync(stack, readFileSync(stack, 'utf8').replace(/openbao\('.*?'\)/, `openbao('${from}')`));
  for (const words of ['deploy lab --yes', `upgrade lab${to ? ` --to ${to}` : ''}`, 'deploy lab --yes'])
    await record(`npx quorate ${words}`);
  writeFileSync(join(root, 'docs/recording.svg'), picture());
} finally {
  await run`quorate down lab --force`;
  rmSync(cwd, { recursive: true });
}

async function record(command) {
  process.stderr.write(`${command}\n`);
  const terminal = new xterm.Terminal({ cols: COLUMNS, rows: ROWS, allowProposedApi: true });
  const write = (text) => new Promise((written) => terminal.write(text.replaceAll(`${cwd}/`, ''), written));
  const capture = (seconds) => {
    const { active } = terminal.buffer;
    const lines = Array.from({ length: ROWS }, (_, row) => spansOf(active.getLine(active.baseY + row)));
    if (seconds > BRIEF || `${lines}` !== `${frames.at(-1).lines}`) frames.push({ lines, seconds });
  };
  await write(`\x1b[32m$\x1b[0m ${command}\r\n`);
  capture(1);
  const timer = setInterval(() => capture(BRIEF), 1_500);
  const session = run('script', ['-qec', `stty cols ${COLUMNS} rows ${ROWS}; ${command}`, '/dev/null']);
  session.stdout.setEncoding('utf8').on('data', write);
  await session.finally(() => clearInterval(timer));
  await write('');
  capture(HELD);
}

function spansOf(line) {
  const spans = [];
  for (let column = 0; column < line.translateToString(true).length; column++) {
    const cell = line.getCell(column);
    const color = COLORS[cell.isFgPalette() ? cell.getFgColor() % 8 : cell.isDim() ? 0 : 7];
    if (spans.at(-1)?.color !== color) spans.push({ color, text: '' });
    spans.at(-1).text += (cell.getChars() || ' ').replace('&', '&amp;').replace('<', '&lt;');
  }
  return spans.map(({ color, text }) => `<tspan fill="${color}">${text}</tspan>`).join('');
}

/** The frames stand side by side, and an animation shifts them. Without it, the last one is seen. */
function picture() {
  const [width, height] = [Math.ceil(COLUMNS * WIDTH) + 2 * MARGIN, ROWS * HEIGHT + 2 * MARGIN];
  const texts = [...new Set(frames.flatMap(({ lines }) => lines))];
  const until = (end) => frames.slice(0, end).reduce((sum, { seconds }) => sum + seconds, 0);
  const total = until(frames.length);
  const shift = (at) => `transform:translateX(${-at * width}px)`;
  const keys = frames.map((_, at) => `${((100 * until(at)) / total).toFixed(2)}%{${shift(at)}}`);
  const use = (line, row) => (line ? `<use href="#t${texts.indexOf(line)}" y="${MARGIN + 12 + row * HEIGHT}"/>` : '');
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" font-family="Menlo,Consolas,'DejaVu Sans Mono',monospace" font-size="13">
<title>A lab is deployed, and its upgrade is reviewed and applied</title>
<style>text{white-space:pre}#film{${shift(frames.length - 1)}}@keyframes play{${keys.join('')}}
@media (prefers-reduced-motion:no-preference){#film{animation:play ${total}s steps(1) infinite}}</style>
<rect width="100%" height="100%" rx="8" fill="#0d1117"/>
<defs>${texts.map((text, at) => `<text id="t${at}">${text}</text>`).join('\n')}</defs>
<g id="film">${frames.map(({ lines }, at) => `<g transform="translate(${at * width + MARGIN})">${lines.map(use).join('')}</g>`).join('\n')}</g>
</svg>
`;
}
