//! The methods of [`tom::Client`], each as a [`Call`].

use std::sync::Arc;

use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use tokio::sync::watch;
use tom::{
    Client, Delivery, DeliveryId, Error, Invite, MessageId, Outgoing, Port, Report, Sending, api,
};

use crate::call::Call;
use crate::carrier::Described;
use crate::convert::{
    Object, array, class, duration, invalid, make, parse, parse_invite, raised, score,
};
use crate::events::{Broadcasts, Events};
use crate::line::Line;

#[pyclass(frozen, module = "tom_protocol._native")]
pub(crate) struct Node(pub(crate) Client);

#[pymethods]
impl Node {
    #[getter]
    fn address(&self) -> String {
        self.0.address().to_string()
    }

    fn submit(
        &self,
        to: &str,
        data: PyBackedBytes,
        lifetime: Option<f64>,
        priority: &str,
        port: Option<&str>,
        require_hybrid: bool,
    ) -> PyResult<Call> {
        let to = to.parse().map_err(Error::from).map_err(raised)?;
        let mut message = Outgoing::for_recipient(to, &*data)
            .class(class(priority)?)
            .port(named(port)?)
            .require_hybrid(require_hybrid);
        if let Some(lifetime) = lifetime {
            message = message.lifetime(duration(lifetime)?);
        }
        let client = self.0.clone();
        Ok(Call::new(async move {
            client
                .submit(message)
                .await
                .map(Progress::of)
                .map_err(raised)
        }))
    }

    fn hold(&self, port: Option<&str>) -> PyResult<Call> {
        let mut messages = self.0.messages_on(named(port)?);
        Ok(Call::new(async move {
            let held = messages.next_held().await.ok_or(Error::Stopped);
            Ok(Held(Some(held.map_err(raised)?)))
        }))
    }

    fn events(&self) -> Events {
        Events(Arc::new(self.0.api_events().into()))
    }

    fn broadcasts(&self) -> Broadcasts {
        Broadcasts(Arc::new(self.0.broadcasts().into()))
    }

    fn call(&self, json: &str) -> PyResult<Call> {
        let (client, request) = (self.0.clone(), request(json)?);
        Ok(Call::new(async move {
            let reply = client.call(request).await.map_err(raised)?;
            Ok(api::to_json(&Ok(reply)))
        }))
    }

    fn mark_read(&self, sender: &str, id: &[u8]) -> PyResult<Call> {
        let (client, from) = (self.0.clone(), parse("address", sender)?);
        let id = DeliveryId::from_id_bytes(array("an id", id)?);
        Ok(Call::new(async move {
            client.read(from, id).await.map_err(raised)
        }))
    }

    fn recall(&self, id: &[u8]) -> PyResult<Call> {
        let (client, id) = (self.0.clone(), MessageId(array("an id", id)?));
        Ok(Call::new(
            async move { client.recall(id).await.map_err(raised) },
        ))
    }

    fn outbox(&self) -> Call {
        let client = self.0.clone();
        Call::new(async move {
            let outbox = client.outbox().await.map_err(raised)?;
            let outbox = outbox.iter().map(|message| {
                let fields = (
                    message.id.0,
                    message.to.to_string(),
                    message.state.name(),
                    message.left.as_secs_f64(),
                );
                Python::attach(|py| make(py, "Unsettled", fields))
            });
            outbox.collect::<PyResult<Vec<_>>>()
        })
    }

    fn join(&self, invite: &str) -> PyResult<Call> {
        let (client, invite) = (self.0.clone(), parse_invite::<Invite>("invite", invite)?);
        Ok(Call::new(async move {
            let address = invite.peer.address.to_string();
            client.join(invite).await.map_err(raised)?;
            Ok(address)
        }))
    }

    fn attach(&self, carrier: Described) -> PyResult<Call> {
        let carrier = carrier.to_stream()?;
        Ok(Call::new(Line::attach(self.0.clone(), carrier)))
    }

    fn status(&self) -> Call {
        let client = self.0.clone();
        Call::new(async move {
            let report = client.report().await.map_err(raised)?;
            Python::attach(|py| status(py, report))
        })
    }
}

/// The `Message.port` of a port's messages.
#[pyfunction]
pub(crate) fn port_number(port: Option<&str>) -> PyResult<u32> {
    named(port).map(Port::number)
}

pub(crate) fn request(json: &str) -> PyResult<api::Request> {
    api::Request::parse(json.as_bytes()).map_err(|why| raised(why.into()))
}

/// Without a name it is the default port.
fn named(port: Option<&str>) -> PyResult<Port> {
    port.map_or(Ok(Port::default()), Port::named)
        .map_err(invalid)
}

fn status(py: Python<'_>, report: Report) -> Object {
    let candidates: Vec<_> = report.candidates.iter().map(ToString::to_string).collect();
    let neighbours: Vec<_> = report
        .links
        .iter()
        .map(|link| link.peer.to_string())
        .collect();
    let fields = (
        report.name,
        report.listen.to_string(),
        report.noise.map(|addr| addr.to_string()),
        candidates,
        neighbours,
        report.waiting,
        report.store.name(),
        report.role.name(),
        score(py, report.score)?,
        report.store_error,
        report.store_damage,
    );
    make(py, "Status", fields)
}

/// A [`Sending`] that several tasks can wait for.
#[pyclass(frozen, module = "tom_protocol._native")]
pub(crate) struct Progress(watch::Receiver<(Delivery, Option<tom::Protection>)>);

impl Progress {
    fn of(mut sending: Sending) -> Self {
        let (tell, progress) = watch::channel((sending.now(), sending.protection()));
        tokio::spawn(async move {
            let follow = async {
                while let Some(delivery) = sending.further().await {
                    let _ = tell.send((delivery, sending.protection()));
                }
            };
            tokio::select! {
                () = follow => {}
                () = tell.closed() => {}
            }
        });
        Self(progress)
    }
}

#[pymethods]
impl Progress {
    fn now(&self) -> ([u8; 16], &'static str, u8) {
        let (now, _) = *self.0.borrow();
        (now.id.0, now.state().name(), now.holders)
    }

    fn protection(&self) -> Option<&'static str> {
        let (_, protection) = *self.0.borrow();
        protection.map(tom::Protection::name)
    }

    /// Waits until no more changes will come.
    fn settled(&self) -> Call {
        let mut progress = self.0.clone();
        Call::new(async move {
            while progress.changed().await.is_ok() {}
            Ok(())
        })
    }
}

/// An unconfirmed message. Unless it is confirmed, it returns to the inbox.
#[pyclass(module = "tom_protocol._native")]
pub(crate) struct Held(Option<tom::Held>);

#[pymethods]
impl Held {
    fn message(&self, py: Python<'_>) -> Object {
        let message = self
            .0
            .as_ref()
            .ok_or_else(|| invalid("no message is held"))?;
        let id = message.id.id_bytes();
        make(
            py,
            "Message",
            (
                id,
                message.from.to_string(),
                &message.bytes[..],
                message.in_session,
                message.late,
                message.port.number(),
                message.protection.name(),
            ),
        )
    }

    fn confirm(&mut self) {
        let _ = self.0.take().map(tom::Held::take);
    }

    fn release(&mut self) {
        self.0 = None;
    }
}
