import { expect, test } from 'vitest';
import { LogGap } from '../../../../src/agent/watch/log-watch.js';

const S = 1_000;

test('a node that lacks a single entry for more than ten seconds is late since it was missing', () => {
  const gap = new LogGap();
  gap.note(0, 118, 118);
  gap.note(2 * S, 118, 119);
  expect(gap.lateSince(12 * S)).toBeNull();
  expect(gap.lateSince(13 * S)).toBe(2 * S);
});

test('a node that follows a busy leader is never late, however many entries are on their way', () => {
  const gap = new LogGap();
  for (let at = 0; at < 60; at += 2) {
    gap.note(at * S, at * 1_000, at * 1_000 + 900);
    expect(gap.lateSince(at * S)).toBeNull();
  }
});

test('a node that catches up is late until it has what was there ten seconds ago', () => {
  const gap = new LogGap();
  for (let at = 0; at <= 20; at += 2) gap.note(at * S, 100, 200 + at);
  expect(gap.lateSince(20 * S)).toBe(0);
  gap.note(22 * S, 215, 222);
  expect(gap.lateSince(22 * S)).toBeNull();
  expect(gap.lateSince(27 * S)).toBe(16 * S);
});

test('nothing is expected of a node that leads, or that was just started again', () => {
  const gap = new LogGap();
  gap.note(0, 1, 100);
  gap.forget();
  expect(gap.lateSince(60 * S)).toBeNull();
});
