import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type Browser, chromium } from 'playwright-core';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

/** The browser to test pages in: `QUORATE_CHROMIUM`, or one on the path; undefined when there is none. */
export function browserPath(): string | undefined {
  const dirs = (process.env['PATH'] ?? '').split(delimiter);
  const candidates = dirs.flatMap((dir) => NAMES.map((name) => join(dir, name)));
  return [process.env['QUORATE_CHROMIUM'] ?? '', ...candidates].find((path) => path !== '' && existsSync(path));
}

/** Starts the browser. Chromium's own sandbox does not work for root, the usual user in containers. */
export function startBrowser(executablePath: string): Promise<Browser> {
  const args = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  return chromium.launch({ executablePath, args });
}
