<script lang="ts">
  import { escapeName } from '../lib/escape.ts';
  import { act } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';

  const chat = getChat();

  let { room, label = 'Who may come in?' }: { room: string; label?: string } = $props();
  let who = $state('');
  let [trouble, done] = $state(['', '']);

  async function invite(event: SubmitEvent) {
    event.preventDefault();
    const wanted = who.trim();
    [trouble, done] = ['', ''];
    const exact = await chat.memberKey(wanted);
    // "klaus" finds Klaus, if nobody else could be meant.
    const alike = exact === null ? await chat.findAlike(wanted) : [];
    const [name = wanted] = alike;
    const member = exact ?? (alike.length === 1 ? await chat.memberKey(name) : null);
    if (member === null) {
      trouble =
        alike.length > 1
          ? `Who is meant: ${alike.join(' or ')}?`
          : `Nobody here is called “${escapeName(wanted)}”. They pick a name first, at the link.`;
      return;
    }
    trouble = await act(chat, { kind: 'invite', room, member });
    if (trouble === '') {
      [done, who] = [`${name} can read and write here now.`, ''];
    }
  }
</script>

<form onsubmit={invite}>
  <label class="name" for="invited">{label}</label>
  <div class="linkbox">
    <input
      class="field"
      id="invited"
      bind:value={who}
      placeholder="A name"
      maxlength="64"
      autocomplete="off"
      required
      data-first
    />
    <button class="btn">Invite</button>
  </div>
  <p class="t13" role="status">{escapeName(trouble || done)}</p>
</form>
