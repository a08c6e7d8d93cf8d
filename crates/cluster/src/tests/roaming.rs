//! Machines that come and go have no vote, so the others never wait for them.

use super::*;

#[test]
fn marking_moves_the_vote_and_the_office_to_the_machine_that_stays_on() {
    for_each_seed(|seed| {
        simulate(seed, || async {
            let mut trial = Trial::new(seed, 2 + seed % 2, 0).await;
            let server = trial.node(2);
            let laptops = [1, 3].into_iter().filter(|number| server.ledger.nodes().unwrap().get(*number).is_some());
            let laptops: Vec<u64> = laptops.collect();
            let mut stated: Vec<TxId> = laptops.iter().filter_map(|number| trial.mark(1, *number, true)).collect();
            trial.until("the server leads alone", || server.master() == Some(2) && server.voters() == [2]).await;
            stated.push(trial.create_finally(1).await);

            for number in &laptops {
                trial.kill(*number).await;
            }
            stated.push(trial.create_finally(2).await);

            trial.start_again(1).await;
            stated.extend([trial.mark(2, 1, false), trial.mark(2, 2, true)].into_iter().flatten());
            let first = trial.node(1);
            trial.until("the vote moves back", || first.master() == Some(1) && first.voters() == [1]).await;
            trial.settle(&stated).await;
        });
    });
}
