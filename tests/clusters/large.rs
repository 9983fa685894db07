// The model of large.py.
quorate::protocol! {
    protocol Large;
    enum Msg { Unused }
    enum Timer { Add }
    role counter: [Counter; 6] { count: usize }
    always bounded(counter) { counter.iter().all(|it| it.count <= 6) }
}

impl Role for Counter {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Add);
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.count += 1;
        if self.count < 6 {
            cx.set_timer(Timer::Add);
        }
    }
}
