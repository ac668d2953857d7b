//! The chat stays correct while one of four replicas lies.

use my_chat::{Chat, Command};
use outvote::prelude::*;

#[tokio::test(flavor = "multi_thread")]
async fn one_liar_is_outvoted() -> Result<(), Box<dyn std::error::Error>> {
    let cluster = Cluster::start(4, || Chat.into_application()).await?;
    let ada = cluster.client().await?.typed::<Chat>();
    let ben = cluster.client().await?.typed::<Chat>();
    ada.execute(Command::Join { name: "ada".into() }).await?;

    let mut sent = Vec::new();
    for lie in ["equivocate", "corrupt-answers"] {
        cluster.behave(ReplicaId(0), lie)?;
        let command = Command::Send { room: "lobby".into(), text: lie.into() };
        let message = ada.execute(command).await?.ok_or("no message was created")?;
        assert_eq!(message.text, lie);
        sent.push(message);
        assert_eq!(ben.query("lobby".into()).await?, sent);
    }

    cluster.stop().await;
    Ok(())
}
