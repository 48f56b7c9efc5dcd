//! Uses the async interface, with a task for each command. All run on one thread, so a call that
//! blocked would hold up the others.

use std::collections::HashMap;
use std::process::ExitCode;
use std::sync::{Arc, mpsc};
use std::task::{Context, Wake, Waker};
use std::thread;

use driver::{Application, Interface, commands, end};
use serde_json::{Value, json};

enum Event {
    Command(Value),
    Woken(usize),
    End,
}

struct TaskWaker(usize, mpsc::Sender<Event>);

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        let _ = self.1.send(Event::Woken(self.0));
    }
}

fn main() -> ExitCode {
    let (sender, events) = mpsc::channel();
    let input = sender.clone();
    thread::spawn(move || {
        commands().map(Event::Command).chain([Event::End]).try_for_each(|event| input.send(event))
    });
    let application = Application::default();
    let mut tasks = Vec::new();
    let mut indexes: HashMap<Value, usize> = HashMap::new();
    for event in events {
        let index = match event {
            Event::Command(command) if command["op"] == "end" => return end(&command),
            Event::Command(command) if command["op"] == "cancel" => {
                tasks[indexes[&command["lease"]]] = None;
                let error = json!({ "kind": "canceled", "message": "the future was dropped" });
                println!("{}", json!({ "id": command["lease"], "error": error }));
                println!("{}", json!({ "id": command["id"], "ok": {} }));
                continue;
            }
            Event::Command(command) => {
                indexes.insert(command["id"].clone(), tasks.len());
                tasks.push(Some(Box::pin(application.obey(command, Interface::Async))));
                tasks.len() - 1
            }
            Event::Woken(index) => index,
            Event::End => break,
        };
        let waker = Waker::from(Arc::new(TaskWaker(index, sender.clone())));
        let context = &mut Context::from_waker(&waker);
        tasks[index].take_if(|task| task.as_mut().poll(context).is_ready());
    }
    ExitCode::SUCCESS
}
