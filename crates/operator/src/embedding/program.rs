//! Runs the operator commands for a user's application.

use crate::command::{Command, parser};
use crate::common::failure::Failure;
use crate::common::program_name;
use crate::hooks::Hooks;
use crate::process;
use crate::program_commands::ProgramCommands;
use crate::web::Web;
use clap::FromArgMatches as _;
use outvote::{AppRoutes, Application, Node, NodeDir, NodeHandle};
use outvote_node::Settings;
use std::fmt;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

type MakeApplication = Box<dyn Fn() -> Box<dyn Application> + Send + Sync>;
type MakeRoutes = Arc<dyn Fn(&NodeHandle) -> AppRoutes + Send + Sync>;

/// Parses the process's arguments as an operator command, runs it, and returns its exit code.
///
/// This is short for `Program::new(name, application).main()`. See [`Program::new`] for the
/// arguments.
#[must_use = "return the exit code from your `main`"]
pub fn main<A: Application>(
    name: &'static str,
    application: impl Fn() -> A + Send + Sync + 'static,
) -> ExitCode {
    Program::new(name, application).main()
}

/// Your program, as the operator commands see it: its name, its application and its HTTP routes.
pub struct Program {
    name: &'static str,
    hooks: ProgramHooks,
}

impl Program {
    /// Describes a program with one application.
    ///
    /// `name` is the command that users type. Messages use it, as in "run `my-shop doctor`".
    /// `application` creates your application. Commands call it for each replica that they open,
    /// and to read its [rules version](Application::newest_rules), with which a new cluster starts.
    #[must_use]
    pub fn new<A: Application>(
        name: &'static str,
        application: impl Fn() -> A + Send + Sync + 'static,
    ) -> Self {
        let application: MakeApplication = Box::new(move || Box::new(application()));
        Self {
            name,
            hooks: ProgramHooks { application, routes: Arc::new(|_| AppRoutes::new()), web: Web::default() },
        }
    }

    /// Adds your own routes to the HTTP server of the replica that `start` runs, as
    /// [`Node::routes`] does.
    #[must_use]
    pub fn routes(mut self, routes: impl Fn(&NodeHandle) -> AppRoutes + Send + Sync + 'static) -> Self {
        self.hooks.routes = Arc::new(routes);
        self
    }

    /// Serves the routes through which the JavaScript package `outvote-client` executes commands,
    /// sends queries and watches them. `docs/reference/web-api.md` specifies the routes.
    ///
    /// They use paths below `/api/v1/`, which your own [routes](Self::routes) must avoid.
    #[must_use]
    pub const fn web_api(mut self) -> Self {
        self.hooks.web.has_api = true;
        self
    }

    /// Serves the files in `directory`, such as your web page. A relative path starts at the
    /// working directory, and `start` fails if the directory is missing.
    ///
    /// A browser that navigates to a path without a file gets `index.html`. A compressed copy such
    /// as `main.js.gz` or `main.js.br` is preferred, unless it is older than its original.
    ///
    /// Hidden files, files above 8 MiB and links that leave the directory are never served. Your
    /// own [routes](Self::routes) must have no fallback, because the files take its place.
    #[must_use]
    pub fn static_files(mut self, directory: impl Into<PathBuf>) -> Self {
        self.hooks.web.files = Some(directory.into());
        self
    }

    /// Replaces the content security policy of the [static files](Self::static_files). The default
    /// allows the page's own files, including WebAssembly, fonts and workers, but no inline scripts
    /// or styles.
    ///
    /// `{replicas}` stands for the current members' web addresses, which the client needs in order
    /// to switch servers: `default-src 'self'; connect-src 'self' {replicas}`.
    #[must_use]
    pub fn content_security_policy(mut self, policy: impl Into<String>) -> Self {
        self.hooks.web.policy = Some(policy.into());
        self
    }

    /// Lets pages from another server use the HTTP routes. `host` is a name such as
    /// `app.example.org`, and matches every port and scheme. This adds to `network.http_hosts` in
    /// the replica's configuration. Pages from the members' own servers are always allowed.
    ///
    /// For example, `localhost` allows apps at `tauri://localhost` and `capacitor://localhost`.
    /// Browser extensions and `file:` pages are never allowed.
    #[must_use]
    pub fn allow_origin(mut self, host: impl Into<String>) -> Self {
        self.hooks.web.hosts.push(host.into());
        self
    }

    /// Parses the process's arguments as an operator command, and [runs](Self::run) it. For
    /// `--help` or invalid arguments, it prints the help or the error and exits the process.
    #[must_use = "return the exit code from your `main`"]
    pub fn main(self) -> ExitCode {
        let matches = parser(self.name).get_matches();
        self.run(Command::from_arg_matches(&matches).unwrap_or_else(|error| error.exit()))
    }

    /// Runs an operator command, prints its result or its error, and returns its exit code.
    ///
    /// This blocks until the command has finished. `start` finishes on Ctrl-C or SIGTERM, or when
    /// the replica fails. The command has its own thread and Tokio runtime, so your `main` may be
    /// synchronous or use `#[tokio::main]`.
    ///
    /// Call this once, and then exit, because it changes the whole process:
    ///
    /// - It disables core dumps and, on Linux, stops debuggers of the same user from attaching,
    ///   because the process holds secret keys.
    /// - `start` handles SIGINT and SIGTERM and raises the limit on open files. It also logs to
    ///   standard error, unless you have installed your own `tracing` subscriber.
    #[must_use = "return the exit code from your `main`"]
    pub fn run(mut self, mut command: Command) -> ExitCode {
        program_name::set(self.name);
        if let ProgramCommands::Dev(dev) = &mut *command.commands {
            dev.configure(&mut self.hooks.web);
        }
        let hooks: Arc<dyn Hooks> = Arc::new(self.hooks);
        process::run_main(move || command.commands.run(&hooks, command.output).map(|()| ExitCode::SUCCESS))
    }
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Program").field("name", &self.name).finish_non_exhaustive()
    }
}

struct ProgramHooks {
    application: MakeApplication,
    routes: MakeRoutes,
    web: Web,
}

impl Hooks for ProgramHooks {
    fn open_node(&self, home: NodeDir) -> Result<Node, Failure> {
        let mut settings = Settings::load(&home.config())?;
        let routes = Arc::clone(&self.routes);
        settings.network.http_hosts.extend_from_slice(&self.web.hosts);
        let web = self.web.routes()?;
        let node = Node::with_settings(home, settings, (self.application)());
        Ok(node.routes(move |handle| routes(handle).merge(web(handle))))
    }

    fn newest_rules(&self) -> u16 {
        (self.application)().newest_rules().unwrap_or(1).max(1)
    }

    fn initial_state(&self) -> outvote::replica::InitialState {
        outvote::replica::InitialState::of(&*(self.application)())
    }

    fn application(&self, _: &NodeDir, _: Option<&str>) -> Result<Box<dyn Application>, Failure> {
        // The replica itself rejects a directory that belongs to another application.
        Ok((self.application)())
    }
}
