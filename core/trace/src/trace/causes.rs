//! Dependencies between the steps of a trace, through messages.

use quorate_system::system::{InFlight, Snapshot};
use rustc_hash::FxHashMap;

use super::{Step, Trace};

/// A message in flight and the steps that touched it.
#[derive(Clone, Debug)]
struct Token {
    /// The step that sent it; `None` if it was in flight at the start.
    sender: Option<usize>,
    /// The steps that received it and left it in flight.
    readers: Vec<usize>,
}

/// For each step, the earlier steps that it depends on through messages, ascending. A delivery depends on the send. A
/// step that removes a message from the network also depends on earlier deliveries that left it in flight. Equal
/// messages are received in send order.
pub fn causes(trace: &Trace) -> Vec<Vec<usize>> {
    causes_of(&trace.start, &trace.steps, trace.instance.environment.keeps_delivered())
}

/// Like [`causes`], for any sequence of steps. `keeps` is whether delivered messages stay in flight.
pub fn causes_of(start: &Snapshot, steps: &[Step], keeps: bool) -> Vec<Vec<usize>> {
    let mut flying = Flying::default();
    start.network.iter().for_each(|message| flying.send(message, None));
    let each = steps.iter().enumerate();
    each.map(|(ix, step)| flying.take(ix, step, keeps)).collect()
}

#[derive(Default)]
struct Flying<'a> {
    tokens: FxHashMap<(&'a str, &'a str, String), Vec<Token>>,
}

impl<'a> Flying<'a> {
    fn tokens(&mut self, message: &'a InFlight) -> &mut Vec<Token> {
        self.tokens.entry((&message.from, &message.to, message.message.to_string())).or_default()
    }

    fn send(&mut self, message: &'a InFlight, sender: Option<usize>) {
        self.tokens(message).push(Token { sender, readers: Vec::new() });
    }

    fn take(&mut self, ix: usize, step: &'a Step, keeps: bool) -> Vec<usize> {
        let mut depends_on = Vec::new();
        if let Some((from, to, message)) = step.action.message() {
            let tokens = self.tokens.entry((from, to, message.to_string())).or_default();
            if let Some(token) = tokens.first_mut() {
                depends_on.extend(token.sender);
                if step.action.leaves_in_flight(keeps) {
                    token.readers.push(ix);
                } else {
                    depends_on.append(&mut tokens.remove(0).readers);
                }
            }
        }
        for message in &step.lost {
            let tokens = self.tokens(message);
            if !tokens.is_empty() {
                let token = tokens.remove(0);
                depends_on.extend(token.sender.into_iter().chain(token.readers));
            }
        }
        step.sent.iter().for_each(|message| self.send(message, Some(ix)));
        // A crash within a delivery can lose the message that it has just read.
        depends_on.retain(|earlier| *earlier != ix);
        depends_on.sort_unstable();
        depends_on.dedup();
        depends_on
    }
}

#[cfg(test)]
mod tests {
    use quorate_system::system::{Action, Value};

    use super::*;

    fn step(action: Action) -> Step {
        Step { action, changes: Vec::new(), sent: Vec::new(), lost: Vec::new() }
    }

    #[test]
    fn a_step_that_reads_and_loses_a_message_does_not_depend_on_itself() {
        let from = "a".to_owned();
        let to = "b".to_owned();
        let message = Value::Int(1);
        let sent = InFlight { from: from.clone(), to: to.clone(), message: message.clone() };
        let start = Snapshot { network: vec![sent.clone()], ..Snapshot::default() };
        let steps = [Step { lost: vec![sent], ..step(Action::Deliver { from, to, message }) }];
        assert_eq!(causes_of(&start, &steps, true), [[0; 0]]);
    }

    /// A corrupted delivery keeps the message in flight if a normal one does, so a later drop depends on both.
    #[test]
    fn corrupted_delivery_keeps_the_message_like_a_normal_one() {
        let from = "a".to_owned();
        let to = "b".to_owned();
        let message = Value::Int(1);
        let sent = InFlight { from: from.clone(), to: to.clone(), message: message.clone() };
        let start = Snapshot { network: vec![sent], ..Snapshot::default() };
        let corrupt =
            Action::Corrupt { from: from.clone(), to: to.clone(), message: message.clone(), arrives: Value::Int(2) };
        let deliver = Action::Deliver { from: from.clone(), to: to.clone(), message: message.clone() };
        let drop = Action::Drop { from, to, message };
        let steps = [corrupt, deliver, drop].map(step);
        assert_eq!(causes_of(&start, &steps, true), [vec![], vec![], vec![0, 1]]);
        assert_eq!(causes_of(&start, &steps, false), [vec![], vec![], vec![]] as [Vec<usize>; 3]);
    }
}
