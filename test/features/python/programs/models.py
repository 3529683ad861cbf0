"""Checks what a job gets of the models of Pydantic. It prints nothing."""

import datetime as dt
import json
import uuid
import zoneinfo
from decimal import Decimal
from typing import Annotated, Any, Literal

import pydantic as p

from light_task_scheduler import App, Client, DoNotRetry
from light_task_scheduler._durable.stored import read_step, write_step

app = App(Client(), "models")


class Address(p.BaseModel):
    city: str = "Bonn"
    street: str = p.Field("", alias="streetName")


class Patch(p.BaseModel):
    name: str | None = None
    active: bool = True
    tags: list[str] = p.Field(default_factory=list)
    home: Address = p.Field(default_factory=Address)
    others: dict[int, list[Address]] = {}
    at: dt.datetime | None = None


class Admin(Patch):
    level: int = 1


class Stamped(p.BaseModel):
    id: uuid.UUID = p.Field(default_factory=uuid.uuid4)


class Hidden(p.BaseModel):
    tenant: str = p.Field("default", exclude=True)


class Price(p.BaseModel):
    cents: Annotated[int, p.BeforeValidator(lambda amount: round(float(amount) * 100))]


class Cat(p.BaseModel):
    kind: Literal["cat"] = "cat"


class Dog(p.BaseModel):
    kind: Literal["dog"] = "dog"
    tricks: int = 0


class Page[Item](p.BaseModel):
    items: list[Item]


class Loose(p.BaseModel, extra="allow"):
    pass


class Wrapped(p.BaseModel):
    id: int

    @p.model_serializer
    def wrap(self):
        return {"data": self.id}

    @p.model_validator(mode="before")
    @classmethod
    def unwrap(cls, given):
        return {"id": given["data"]} if "data" in given else given


class Pdf(p.BaseModel):
    data: bytes


class Mean(p.BaseModel):
    value: float | None
    more: Any = None


class Login(p.BaseModel):
    password: str = p.Field(exclude=True)


class Total(p.BaseModel):
    cents: int = p.Field(0, serialization_alias="totalCents")


class Due(p.BaseModel):
    cents: int = p.Field(serialization_alias="dueCents")


class Quote(p.BaseModel):
    net: Decimal
    vat: Decimal = Decimal("0.19")
    coupon: str | None = None


class NextQuote(Quote):
    vat: Decimal = Decimal("0.21")
    coupon: str | None = "spring"


def job_of(hint):
    def take(value: hint) -> hint:
        return value

    return app.job(str(uuid.uuid4()))(take)


def arrived(hint, value):
    job = job_of(hint)
    return job._signature.read_arguments(job.job(value)._fields["payload"])["value"]


def refusal(hint, value):
    try:
        job_of(hint).job(value)
    except TypeError as error:
        return str(error)


def stored(hint, value):
    try:
        return job_of(hint)._signature.write_result(value)
    except DoNotRetry as error:
        return str(error)


def replayed(value, returns, later):
    return read_step(write_step(value, returns).decode(), later, str)


def unknown(hint, value):
    return job_of(hint)._signature.unknown_paths(json.dumps({"value": value}).encode(), [])


now = dt.datetime.now(zoneinfo.ZoneInfo("Asia/Shanghai"))
for patch in (Patch(name="x"), Patch(name=None, active=True, at=now), Patch(others={1: [Address(streetName="a")]})):
    assert arrived(list[Patch], [patch])[0].model_dump(exclude_unset=True) == patch.model_dump(exclude_unset=True)
edited = Patch()
edited.tags.append("a")
edited.home.city = "Ulm"
pet = Annotated[Cat | Dog, p.Field(discriminator="kind")]
for hint, value in (
    (Patch, edited), (Stamped, Stamped()), (Hidden, Hidden()), (Cat | Dog, Dog()), (pet, Dog()), (Loose, Loose(a=1)),
    (Page[int], Page(items=[1])), (p.RootModel[list[Dog]], p.RootModel[list[Dog]]([Dog()])), (Wrapped, Wrapped(id=1)),
):
    assert arrived(hint, value) == value, hint
assert "whole_payload" not in job_of(Wrapped).job(Wrapped(id=1))._fields
assert json.loads(job_of(Dog)._signature.write_result(Dog())) == {"kind": "dog", "tricks": 0}

assert "value would arrive as Patch" in refusal(Patch, Admin())
assert "value.tenant would arrive with another value" in refusal(Hidden, Hidden(tenant="acme"))
assert "value.cents would arrive with another value" in refusal(Price, Price(cents="12.50"))

assert stored(Hidden, Hidden(tenant="acme")) == stored(Login, Login(password="x")) == "{}"
assert 'give it alias="totalCents"' in stored(Total, Total(cents=5))
assert 'give it alias="totalCents"' in refusal(Total, Total(cents=5))
assert 'give it alias="dueCents"' in stored(Due, Due(cents=5))
for value in (Pdf(data=b"%PDF\xff\xfe"), Mean(value=float("nan")), Mean(value=1, more=float("nan"))):
    assert "has done its work, but its result cannot be stored" in stored(type(value), value), value

for quote in (Quote(net=100), {"net": 100}):
    [later] = replayed([quote], list[Quote], list[NextQuote])
    assert (later.vat, later.coupon, later.model_fields_set) == (Decimal("0.19"), None, {"net"}), later
assert replayed(edited, Patch, Patch) == edited
assert replayed(Patch(name="x"), Patch, Patch).model_dump(exclude_unset=True) == {"name": "x"}
assert replayed(Quote(net=100), Any, Any) == {"net": Decimal(100), "vat": Decimal("0.19")}

assert unknown(Patch, {"others": {"1": [{"streetName": "a", "zip": 1}]}, "age": 1}) == ["value.others.zip", "value.age"]
assert unknown(pet, {"kind": "cat", "tricks": 1}) == ["value.tricks"]
assert unknown(pet, {"kind": "dog", "tricks": 1}) == unknown(Loose, {"a": 1}) == []
