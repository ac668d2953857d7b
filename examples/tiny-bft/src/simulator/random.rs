//! Turns a seed into a hostile run, with as many liars as the cluster tolerates and a bad network.

use super::Simulator;
use super::story::Story;
use crate::cluster::name;
use crate::liar::LIES;
use crate::message::{Message, Phase};
use crate::replica::Config;

/// The outcome of one seed.
pub struct Run {
    /// The events, if they were asked for. The first lines say who lies.
    pub story: Vec<String>,
    /// An error describes the guarantee that was broken.
    pub verdict: Result<(), String>,
}

/// Runs one seed. Even seeds have four replicas, and odd seeds have seven.
pub fn run(seed: u64, record_story: bool) -> Run {
    let mut rng = fastrand::Rng::with_seed(seed);
    let size = if seed.is_multiple_of(2) { 4 } else { 7 };
    let config = Config {
        batch_size: rng.usize(1..=3),
        ..Config::default()
    };

    // A liar is most dangerous when it leads, so the liars are among the first leaders.
    let mut suspects = [0, 1, 2];
    rng.shuffle(&mut suspects);
    let mut story = Vec::new();
    let mut liars = Vec::new();
    let mut twins = Vec::new();
    for &id in &suspects[..(size - 1) / 3] {
        if rng.bool() {
            let (lie_name, lie) = LIES[rng.usize(..LIES.len())];
            liars.push((id, lie));
            story.push(format!("{} tells the lie '{lie_name}'.", name(id)));
        } else {
            twins.push(id);
            story.push(format!("{} has a twin.", name(id)));
        }
    }

    let mut simulator = Simulator::new(size, config, &liars);
    simulator.rng = rng.fork();
    simulator.story = record_story.then(Story::default);
    for id in twins {
        simulator.add_twin(id);
    }
    for period in 1..=6 {
        if period == 1 || rng.bool() {
            disturb_network(&mut simulator, &mut rng);
        }
        let author = rng.usize(..simulator.members.len());
        simulator.post(author, &format!("Note {period}"));
        simulator.run_for(rng.u64(50..900));
    }
    simulator.heal();
    let honest = (0..size).rfind(|id| !simulator.liars.contains(id));
    simulator.post(honest.unwrap_or_default(), "The network is back");

    // The timeout may have doubled several times, and the next leaders may be liars.
    let verdict = simulator.finish_within(120_000);
    story.extend(simulator.story());
    Run { story, verdict }
}

/// Chooses new delays and losses, and usually one of two ways to divide the members.
fn disturb_network(simulator: &mut Simulator, rng: &mut fastrand::Rng) {
    simulator.heal();
    simulator.loss_percent = [0, 0, 0, 10, 30][rng.usize(..5)];
    simulator.delay_up_to([10, 10, 30, 30, 300][rng.usize(..5)]);
    match rng.u32(0..5) {
        0 => {}
        1 => partition(simulator, rng),
        _ => starve_rounds(simulator, rng),
    }
}

/// Splits the members into two sides. A twin is never on the same side as its original.
fn partition(simulator: &mut Simulator, rng: &mut fastrand::Rng) {
    let mut sides: Vec<bool> = Vec::new();
    for member in &simulator.members {
        match sides.get(member.id) {
            Some(&original) => sides.push(!original),
            None => sides.push(rng.bool()),
        }
    }
    simulator.drop_if(move |from, to, _| sides[from] != sides[to]);
}

/// Lets only one member see a round of votes succeed, which is the hardest case for a view change.
/// The round and the member differ from view to view, and some views are left alone.
fn starve_rounds(simulator: &mut Simulator, rng: &mut fastrand::Rng) {
    let mut plans = Vec::new();
    for _ in 0..4 {
        let phase = [Some(Phase::Prepare), Some(Phase::Commit), None][rng.usize(..3)];
        let lucky = rng.usize(..simulator.members.len());
        plans.push((phase, lucky));
    }
    simulator.drop_if(move |_, to, message| match message {
        Message::Vote(vote) => {
            let (phase, lucky) = plans[vote.body.view as usize % plans.len()];
            phase == Some(vote.body.phase) && to != lucky
        }
        Message::CatchUp(..) => true,
        _ => false,
    });
}
