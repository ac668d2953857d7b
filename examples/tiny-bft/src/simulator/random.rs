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
        disturb_network(&mut simulator, &mut rng);
        simulator.post(
            rng.usize(..simulator.members.len()),
            &format!("Note {period}"),
        );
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

/// Chooses new delays, losses and partitions.
fn disturb_network(simulator: &mut Simulator, rng: &mut fastrand::Rng) {
    simulator.loss_percent = [0, 0, 10, 30][rng.usize(..4)];
    simulator.delay_up_to([10, 30, 30, 300][rng.usize(..4)]);

    // Each member is on one of two sides. A twin is never on the same side as its original.
    let mut sides: Vec<bool> = Vec::new();
    for member in &simulator.members {
        match sides.get(member.id) {
            Some(&original) => sides.push(!original),
            None => sides.push(rng.u32(0..3) == 0),
        }
    }

    // A view change is hardest when only a few replicas have seen a round of votes succeed.
    let phase = [Phase::Prepare, Phase::Commit][rng.usize(..2)];
    match rng.u32(0..4) {
        0 => simulator.drop_if(|_, _, _| false),
        1 => simulator.drop_if(move |from, to, _| sides[from] != sides[to]),
        _ => simulator.drop_if(move |_, to, message| match message {
            Message::Vote(vote) => vote.body.phase == phase && !sides[to],
            Message::CatchUp(..) => true,
            _ => false,
        }),
    }
}
