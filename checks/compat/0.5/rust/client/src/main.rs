//! Uses what the libraries `tom` and `tom-engine` of 0.5 added. It exits with 0 only if all holds.

mod engine;

use tom::api::{Code, request};
use tom::{Client, Identity, Outgoing};

type Outcome = Result<(), Box<dyn std::error::Error>>;

const ABSENT: &str = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4";

/// Each code keeps its name, and whether trying again can help.
fn codes() {
    for line in include_str!("codes.txt").lines() {
        let (name, advice) = line.split_once(' ').expect("two words");
        let code = Code::from_name(name).unwrap_or_else(|| panic!("{name} is gone"));
        assert_eq!(code.name(), name);
        assert_eq!(code.may_retry(), advice == "retry", "{name}");
    }
    assert_eq!(Code::from_name("no_such_code"), None);
}

async fn client() -> Outcome {
    let ann = Client::builder()
        .identity(Identity::generate()?)
        .listen(([127, 0, 0, 1], 0).into())
        .lan_when_alone(false)
        .slow_strangers(true)
        .start()
        .await?;
    let ben: tom::Address = ABSENT.parse()?;

    let too_large = ann.submit(Outgoing::new(ben, vec![0; 65_400])).await;
    assert_eq!(too_large.err().map(|it| it.code()), Some(Code::TooLarge));
    let unknown = ann.request(request::RemoveName::new("Ben".into())).await;
    assert_eq!(unknown.err().map(|it| it.code()), Some(Code::NotFound));

    ann.request(request::SetName::new("Ben".into(), ben.into()))
        .await?;
    ann.request(request::SetVerified::new(ben.into(), true))
        .await?;
    let people = ann.request(request::People::new()).await?;
    assert_eq!(people[0].names, ["Ben"]);
    assert!(people[0].verified);
    assert_eq!(people[0].mark, tom_engine::people::mark(&ben));

    ann.request(request::Prepare::new(ben.into())).await?;
    ann.request(request::SlowStrangers::new(false)).await?;
    ann.request(request::Deposit::new()).await?;
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    codes();
    engine::announces_its_stop()?;
    client().await
}
