/** Terraform creates a new machine, and all that belongs to it, before it changes anything about the old one. */
export const REPLACED = { lifecycle: { createBeforeDestroy: true } };

const SAME = ['machine_id', 'address', 'slot', 'zone', 'image'].map((name) => `${name} = m.${name}`).join(', ');

/** Terraform expression for the `members` of `quorate_cluster`, by slot: every platform has this block of enrolments. */
export const MEMBERS = `\${{ for slot, m in quorate_member.members : slot => { ${SAME}, version = m.engine_version } }}`;
