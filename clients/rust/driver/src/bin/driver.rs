//! Uses the blocking interface, with a thread for each command.

use std::pin::pin;
use std::task::{Context, Waker};
use std::thread;

use driver::{Application, Interface, commands};

fn main() {
    let application = &Application::default();
    thread::scope(|scope| {
        for command in commands() {
            scope.spawn(move || {
                let work = pin!(application.obey(command, Interface::Blocking));
                assert!(work.poll(&mut Context::from_waker(Waker::noop())).is_ready());
            });
        }
    });
}
