//! Uses the blocking interface, with a thread for each command.

use std::pin::pin;
use std::process::ExitCode;
use std::task::{Context, Waker};
use std::thread;

use driver::{Application, Interface, commands, end};

fn main() -> ExitCode {
    let application = &Application::default();
    thread::scope(|scope| {
        for command in commands() {
            if command["op"] == "end" {
                return end(&command);
            }
            scope.spawn(move || {
                let work = pin!(application.obey(command, Interface::Blocking));
                assert!(work.poll(&mut Context::from_waker(Waker::noop())).is_ready());
            });
        }
        ExitCode::SUCCESS
    })
}
