<script lang="ts">
  import { escapeName } from '../lib/text/escape.ts';
  import { getChat } from '../state/context.ts';
  import { findInvitee, admitMember } from '../state/encryption/inviting.ts';

  const chat = getChat();

  let {
    room,
    label = 'Who do you want to invite?',
    hasHistory = false,
  }: { room: string; label?: string; hasHistory?: boolean } = $props();
  let person = $state('');
  let [errorText, done] = $state(['', '']);

  async function invite(event: SubmitEvent) {
    event.preventDefault();
    errorText = '';
    done = '';
    const found = await findInvitee(chat, person.trim());
    if (typeof found === 'string') {
      errorText = found;
      return;
    }
    errorText = await admitMember(chat, room, [found.key], hasHistory);
    if (errorText === '') {
      const history = hasHistory ? ' They can also read the earlier messages.' : '';
      done = `${found.name} can read and write here now.${history}`;
      person = '';
    }
  }
</script>

<form onsubmit={invite}>
  <label class="name" for="invited">{label}</label>
  <div class="linkbox">
    <input
      class="field"
      id="invited"
      bind:value={person}
      placeholder="A name"
      maxlength="200"
      autocomplete="off"
      required
      data-first
    />
    <button class="btn">Invite</button>
  </div>
  <p class="t13" role="status">{escapeName(errorText || done)}</p>
</form>
