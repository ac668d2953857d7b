<script lang="ts">
  import type { Overlap, Picture } from '../lib/stage/film.ts';
  import { list } from '../lib/text/english.ts';

  /** Draws four machines in a row, inside two overlapping groups of three. */
  let { picture, overlap }: { picture: Picture; overlap: Overlap } = $props();
  let { row, first, second, isMarked = false } = $derived(overlap);

  const roleOf = (id: number) =>
    picture.liars.includes(id) ? 'liar' : id === picture.cut ? 'offline' : id === picture.leader ? 'leader' : 'honest';
  const members = (ids: readonly number[]) => `: machines ${list(ids.toSorted())}`;
</script>

<div class="groups">
  <p class="group first">{first}<span class="sr">{members(row.slice(0, -1))}</span></p>
  {#if second !== undefined}<p class="group second">{second}<span class="sr">{members(row.slice(1))}</span></p>{/if}
  {#if isMarked}<p class="shared">In both groups<span class="sr">{members(row.slice(1, -1))}</span></p>{/if}
  {#each row as id, at (id)}
    {const role = $derived(roleOf(id))}
    <div class={['member', role]} style:grid-column={at + 1}>
      <i><span class="sr">Machine&nbsp;</span>{id}</i>
      <small>{role}</small>
      <b>{picture.notes?.[id]}</b>
    </div>
  {/each}
</div>
