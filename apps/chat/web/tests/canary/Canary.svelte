<script lang="ts">
  // Deliberately wrong: the type check must say so, or it checks nothing.
  let count: number = 'four replicas';
</script>

<p>{count}</p>
