//! Measures and limits the peak memory use of a piece of code.

/// Runs `work`, and asserts that its peak allocation is at most `input * times + constant` bytes.
///
/// # Panics
/// Panics above that limit, which means that a length field was trusted or a small input expands in
/// memory.
pub fn bounded<T>(input: usize, times: usize, constant: usize, work: impl FnOnce() -> T) -> T {
    let mut result = None;
    let info = allocation_counter::measure(|| result = Some(work()));
    let max = (input * times + constant) as u64;
    assert!(
        info.bytes_max <= max,
        "{} bytes were held for an input of {input} bytes, {max} at most",
        info.bytes_max
    );
    let Some(result) = result else { unreachable!("the work was done") };
    result
}
