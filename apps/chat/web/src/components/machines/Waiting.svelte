<script lang="ts">
  import { baseUrl } from 'outvote-client/browser';
  import { Replicas } from 'outvote-client/core';
  import { count, field, type Json, textIn } from 'outvote-client/encoding';
  import { type Committee, keysOf } from 'outvote-client/verify';
  import { namesOf } from '../../lib/committee/machine-names.ts';
  import { changesIn, delayOf, type PendingChange, reportOf } from '../../lib/committee/pending-changes.ts';
  import { confirmed, type Profiles, withProfiles } from '../../lib/committee/profiles.ts';
  import { plural } from '../../lib/text/english.ts';
  import CodeDisplay from '../devices/CodeDisplay.svelte';
  import WelcomeLayout from '../WelcomeLayout.svelte';
  import Approvals from './Approvals.svelte';

  /**
   * The screen served by a replica that is not a member yet. Its code and progress come from that
   * replica and are not verified.
   */
  let { description, committee }: { description: Json; committee: Committee } = $props();
  const POLL_MS = 1_000;
  const own = { id: 0, url: baseUrl() };
  const get = (path: string) => new Replicas([own]).getFrom(own, path).catch(() => null);
  let code = $derived(/^[0-9a-z]{12}$/.exec(textIn(field(description, 'code')))?.[0] ?? '');
  let profiles = $state.raw<Profiles>({});
  let nameOf = $derived(namesOf(confirmed(description, committee, profiles, baseUrl()), false, () => null));
  let change = $state.raw<PendingChange | undefined>();
  let status = $state.raw<Json>(null);
  let missing = $derived(committee.quorum - (change?.approvedBy.length ?? 0));
  let isLooking = false;

  async function poll() {
    if (isLooking) {
      return;
    }
    isLooking = true;
    const [report, changes] = await Promise.all([get('/status'), get('/api/v1/changes')]);
    if (field(report, 'standing') === 'member') {
      // Reload, because only a web app served by a member may contact the other replicas.
      location.reload();
    } else if (changes !== null) {
      status = report;
      change = (await changesIn(changes, committee)).find(({ come }) => come.some((one) => one.code === code));
    }
    if (change !== undefined && !keysOf(committee).every((key) => key in profiles)) {
      profiles = await withProfiles(() => profiles, await get('/api/v1/profiles'), committee);
    }
    isLooking = false;
  }

  $effect(() => {
    const timer = setInterval(() => void poll(), POLL_MS);
    void poll();
    return () => clearInterval(timer);
  });
</script>

<WelcomeLayout>
  <h1>This machine is waiting for approval</h1>
  <p class="lead">Read this code out to the people who run the chat’s machines.</p>
  <CodeDisplay signs={code} />
  {#if change === undefined}
    <small>
      Nobody has proposed adding this machine yet. Send one of them the output of <code>outvote init</code>, and leave this
      machine switched on.
    </small>
  {:else}
    {const { approvedBy } = $derived(change)}
    <Approvals
      needed={committee.quorum}
      statuses={committee.members.map((_, id) => ({ name: nameOf(id), word: approvedBy.includes(id) ? 'yes' : 'not yet' }))}
    />
    <small role="status">
      It has copied {Math.min(100, count(field(reportOf(change, status), 'copied_percent')) ?? 0)}% of the chat.
      {missing > 0 ? `It joins automatically after ${plural(missing, 'more approval')}.` : delayOf(change, status)}
      Leave it switched on.
    </small>
  {/if}
</WelcomeLayout>
