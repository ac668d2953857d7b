//! Lets a replica on Windows stop cleanly when its user logs off or the machine shuts down.
//!
//! Windows sends its console events for these occasions only to services. Any other program learns
//! of them through a window, and is terminated as soon as it has handled the message.

/// Waits until the user's session ends, which only Windows announces in this way. Windows then
/// gives this process five seconds to exit.
pub(crate) async fn session_end() {
    #[cfg(windows)]
    match window::listen().await {
        Ok(()) => return,
        Err(error) => tracing::warn!(%error, "a logoff will not stop this replica cleanly, so stop it first"),
    }
    std::future::pending::<()>().await;
}

#[cfg(windows)]
mod window {
    use std::time::Duration;
    use std::{io, thread};
    use tokio::sync::mpsc::{Sender, channel};
    use windows_window::Window;

    const WM_CLOSE: u32 = 0x10;
    const WM_ENDSESSION: u32 = 0x16;
    /// `WS_POPUP` and `WS_DISABLED`: the window has no frame, and takes no input.
    const STYLE: u32 = 0x8000_0000 | 0x0800_0000;
    /// `WS_EX_TOOLWINDOW` and `WS_EX_NOACTIVATE`: it is not in the taskbar, and leaves the focus.
    const EXTENDED_STYLE: u32 = 0x80 | 0x0800_0000;
    /// How long the end of the session is held up if the process does not exit. After five seconds,
    /// Windows treats a program as hung, and ends it or interrupts the shutdown to ask the user.
    const STOP_TIMEOUT: Duration = Duration::from_millis(4800);

    /// Opens a window without any area on its own thread, and waits for the session to end.
    pub(super) async fn listen() -> io::Result<()> {
        let (sender, mut receiver) = channel(1);
        thread::Builder::new().name("session".into()).spawn(move || run(&sender))?;
        receiver.recv().await.unwrap_or_else(|| Err(io::Error::other("the window was closed")))
    }

    fn run(outcome: &Sender<io::Result<()>>) {
        let ended = outcome.clone();
        let window = Window::new("Outvote replica").size(0, 0).style(STYLE).ex_style(EXTENDED_STYLE);
        let window = window.on_message(move |_, message, is_ending, _| {
            // `taskkill` without `/F` asks a program to stop by closing its window.
            let is_stop = message == WM_CLOSE || (message == WM_ENDSESSION && is_ending != 0);
            if is_stop && ended.try_send(Ok(())).is_ok() {
                thread::sleep(STOP_TIMEOUT);
            }
            is_stop.then_some(0)
        });
        match window.create() {
            // The window exists until the end of this arm.
            Ok(_window) => windows_window::run(),
            // The replica may have stopped already.
            Err(error) => drop(outcome.try_send(Err(io::Error::other(error.to_string())))),
        }
    }
}
