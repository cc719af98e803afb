import * as z from 'zod';
import { type Review, review } from '../../../src/review/model.js';
import { parseJson } from '../../../src/review/plan/documents.js';
import { toReview } from '../../../src/review/render/json.js';

export function parseReview(text: string): Review {
  return toReview(parseJson(text));
}

/** The JSON Schema of the model, as it is published. */
export function reviewJsonSchema(): unknown {
  return { title: 'Quorate review', ...z.toJSONSchema(review, { target: 'draft-2020-12' }) };
}
