//! Maps the columns of an order file to the fields of a ticket.

use std::collections::BTreeMap;

use csv::StringRecord;
use marquee_formats::csv_table::header::split_currency;
use marquee_formats::table::{COLUMNS_MAX, NAME_BYTES_MAX};
use marquee_search::fold::fold;
use marquee_state::quoted::QuotedText;

macro_rules! fields {
    ($visibility:vis, $($field:ident $name:literal $aliases:literal,)*) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum Field { $($field),* }

        impl Field {
            pub(crate) const fn name(self) -> &'static str {
                FIELD_NAMES[self as usize]
            }
        }

        /// The fields to which a column can be mapped.
        $visibility const FIELD_NAMES: &[&str] = &[$($name),*];

        const ALIASES: &[(Field, &str)] = &[$((Field::$field, $aliases)),*];
    };
}
pub(crate) use fields;

// Each field has its name in the API, and its column names after `normalize`. The earliest one in the list wins.
fields! {
    pub(super),
    Order "order" "order ordercode orderid orderno ordernumber orderreference bookingnumber bestellnummer pedido \
        codigodelpedido",
    OrderDate "order_date" "orderdate orderedat purchasedate bookingdate bestelldatum kaufdatum fechadelpedido",
    OrderTime "order_time" "ordertime bestelluhrzeit horadelpedido",
    Barcode "barcode" "barcode oldbarcode barcodeno barcodenumber ticketsecret secret ticketcode qrcode codigodebarras \
        secretodelaentrada secreto",
    Status "status" "attendeestatus ticketstatus status estado",
    OrderStatus "order_status" "orderstatus paymentstatus paid bezahlt pagado",
    Blocked "blocked" "blocked canceled cancelled refunded gesperrt storniert bloqueado",
    Performance "performance" "performanceid performance vorstellung funcion",
    Event "event" "event eventname eventtitle show film title veranstaltung titel evento titulo",
    StartsAt "starts_at" "startsat start startdate dateattending beginn inicio fechadeinicio",
    Date "date" "eventstartdate eventdate performancedate date datum fecha",
    Time "time" "eventstarttime starttime eventtime performancetime time uhrzeit hora",
    Hall "hall" "hall screen saal sala",
    Section "section" "seatzone sitzbereich zonadelabutaca seatinglocation1 section zone block bereich seccion zona",
    Row "row" "seatrow sitzreihe filadelabutaca seatinglocation2 row reihe fila",
    Seat "seat" "seatnumber sitzplatznummer numerodelabutaca seatinglocation3 seatno seat platz sitzplatz asiento butaca \
        seatnumbers seats platze sitzplatze asientos butacas",
    Area "area" "area standingarea stehplatzbereich",
    TicketType "ticket_type" "tickettype concession product ticketart produkt tipodeentrada producto",
    Variation "variation" "variation variante variacion",
    AddOnTo "add_on_to" "addonto addontopositionid zusatzproduktzuposition addonaliddeposicion",
    Quantity "quantity" "quantity ticketquantity qty anzahl cantidad",
    Price "price" "price ticketprice totalpaid preis precio",
    Currency "currency" "currency wahrung moneda",
    CheckedIn "checked_in" "checkedin checkin checkindate scanned scannedin eingecheckt chequeado",
    Email "email" "buyeremail email emailaddress attendeeemail emailadresse correo correoelectronico",
    Name "name" "buyername buyer name fullname attendeename kaufer nameteilnehmerin comprador nombredelasistente",
    BillingName "billing_name" "billingname invoiceaddressname rechnungsadressename",
    FirstName "first_name" "buyerfirstname firstname attendeefirstname vorname nombre",
    LastName "last_name" "buyerlastname buyersurname lastname surname attendeelastname attendeesurname nachname apellidos",
    Attendee "attendee" "attendee attendeename ticketholder nameonticket nameteilnehmerin nombredelasistente",
    AttendeeFirstName "attendee_first_name" "attendeefirstname attendeenamegivenname prenomparticipant",
    AttendeeLastName "attendee_last_name" "attendeelastname attendeesurname attendeenamefamilyname nomparticipant",
    Consent "consent" "consent marketingconsent newsletter einwilligung consentimiento",
    Phone "phone" "phone phonenumber phoneno telephone telephonenumber tel phone1 primaryphone homephone dayphone \
        daytimephone cellphone cell mobile mobilephone mobilenumber eveningphone workphone businessphone phone2 phone3 \
        hometel hometelephone daytel daytimetel mobiletel mobiletelephone eveningtel worktel worktelephone \
        telefon telefonnummer telefon1 telefonprivat festnetz mobil mobiltelefon mobilnummer handy handynummer telefon2 \
        telefono numerodetelefono telefono1 telefonofijo movil telefonomovil celular telefono2",
    // The further columns of a field take its next unused column names.
    Phone2 "phone_2" "",
    Phone3 "phone_3" "",
    Address "address" "address address1 addressline1 street street1 streetaddress strasse strassehausnummer \
        strasseundhausnummer strassenr anschrift adresse direccion domicilio calle",
    HouseNumber "house_number" "housenumber houseno streetnumber hausnummer hausnr numeroexterior",
    Address2 "address_2" "address2 addressline2 street2 apartment apt suite adresszusatz adresse2 direccion2 piso",
    Address3 "address_3" "address3 addressline3 street3 adresse3 direccion3 colonia",
    PostalCode "postal_code" "postalcode zip zipcode postcode zippostalcode plz postleitzahl codigopostal cp",
    City "city" "city town towncity citytown suburb wohnort ort stadt ciudad localidad poblacion",
    State "state" "state province stateprovince county region bundesland bundesstaat provincia estado",
    Country "country" "country land pais",
    Note "note" "note notes staffnote customernote customernotes comment comments remarks notiz notizen bemerkung \
        bemerkungen anmerkung anmerkungen kommentar nota notas observaciones comentario comentarios",
    Note2 "note_2" "",
    // Only subscriber lists have the fields from here on.
    Series "series" "series",
    CustomerNo "customer_no" "customerno",
}

/// The fields of contact details, each with the field that it completes.
const CONTACT_FIELDS: [(Field, Field); 13] = [
    (Field::Phone, Field::Phone),
    (Field::Phone2, Field::Phone),
    (Field::Phone3, Field::Phone),
    (Field::Address, Field::Address),
    (Field::PostalCode, Field::PostalCode),
    (Field::City, Field::City),
    (Field::HouseNumber, Field::Address),
    (Field::Address2, Field::Address),
    (Field::Address3, Field::Address),
    (Field::State, Field::City),
    (Field::Country, Field::City),
    (Field::Note, Field::Note),
    (Field::Note2, Field::Note),
];
const PLURAL_SEAT_NAMES: [&str; 5] = ["seats", "platze", "sitzplatze", "asientos", "butacas"];
/// Exports with several postal addresses put one of these before the column names. The earliest one wins.
const ADDRESS_PREFIXES: [&str; 7] =
    ["", "mailing", "home", "billing", "shipping", "invoiceaddress", "rechnungsadresse"];

/// A field of one kind of spreadsheet, declared with `fields!`.
pub(crate) trait SheetField: Copy + Ord + 'static {
    /// The `FIELD_NAMES` that `fields!` declares.
    const NAMES: &'static [&'static str];
    /// The `ALIASES` that `fields!` declares.
    const ALIASES: &'static [(Self, &'static str)];
    /// A line needs this many known column names to be recognized as the header row.
    const HEADER_FIELDS_MIN: usize;
    /// One of these fields marks the sheet to read in a workbook.
    const SHEET_MARKERS: &'static [Self];
    /// The fields that are empty in a row of totals.
    const NOT_IN_TOTALS: &'static [Self];
    /// The fields whose cells, such as `No` or `6`, are unclear without their column's name.
    const NAMED_IN_VALUES: &'static [Self];
    const EXPORTS: &'static [Export<Self>] = &[];
    /// The field that a column of check-in lists can be mapped to.
    const CHECK_IN: Option<Self> = None;
    /// The fields that are detected last, and only among the unused columns. Each is paired with itself, or with a field
    /// that it completes, and without which it is not detected.
    const CONTACT_FIELDS: &'static [(Self, Self)] = &[];
    /// The field whose column decides which of several postal addresses is read.
    const STREET: Option<Self> = None;

    /// Removes the detected columns that may mean something else. `names` are normalized.
    fn remove_ambiguous(
        _names: &[String],
        _chosen: &BTreeMap<String, String>,
        _positions: &mut BTreeMap<Self, usize>,
    ) {
    }

    fn from_column(name: &str) -> Option<Self> {
        let name = normalize(name);
        let found = Self::ALIASES
            .iter()
            .find(|(_field, aliases)| aliases.split_whitespace().any(|alias| alias == name));
        found.map(|(field, _aliases)| *field)
    }

    fn api_name(self) -> &'static str {
        Self::ALIASES.iter().position(|entry| entry.0 == self).map_or("", |position| Self::NAMES[position])
    }
}

impl SheetField for Field {
    const NAMES: &'static [&'static str] = FIELD_NAMES;
    const ALIASES: &'static [(Self, &'static str)] = ALIASES;
    const HEADER_FIELDS_MIN: usize = 3;
    // In a pretix workbook, a sheet of orders precedes the sheet of tickets.
    const SHEET_MARKERS: &'static [Self] = &[Self::Barcode, Self::Seat, Self::TicketType];
    const NOT_IN_TOTALS: &'static [Self] = &[Self::Barcode, Self::Status, Self::Seat, Self::Email];
    const NAMED_IN_VALUES: &'static [Self] = &[Self::OrderStatus];
    const EXPORTS: &'static [Export<Self>] = &EXPORTS;
    const CHECK_IN: Option<Self> = Some(Self::CheckedIn);
    const CONTACT_FIELDS: &'static [(Self, Self)] = &CONTACT_FIELDS;
    const STREET: Option<Self> = Some(Self::Address);

    /// A column such as `Seats` may count tickets. It has seat numbers only beside a row, and if no other field uses it.
    fn remove_ambiguous(
        names: &[String],
        chosen: &BTreeMap<String, String>,
        positions: &mut BTreeMap<Self, usize>,
    ) {
        let Some(&position) = positions.get(&Self::Seat) else { return };
        if chosen.contains_key(Self::Seat.api_name())
            || !PLURAL_SEAT_NAMES.contains(&names[position].as_str())
        {
            return;
        }
        let is_shared = positions.values().filter(|used| **used == position).count() > 1;
        if is_shared || !positions.contains_key(&Self::Row) {
            positions.remove(&Self::Seat);
        }
    }
}

/// Another ticket shop's export.
pub(crate) struct Export<F: 'static> {
    pub(super) name: &'static str,
    /// The columns that identify the export, each with its alternative names.
    signature: [&'static str; 2],
    /// Replaces the usual column names of these fields.
    aliases: &'static [(F, &'static str)],
    /// Whether the export omits its status column if all tickets are valid.
    pub(super) lists_valid_tickets: bool,
}

const PRETIX_ORDER: &str = "ordercode bestellnummer codigodelpedido";
/// In pretix, the column "Date" has the name of a performance.
const PRETIX_EVENT: &str = "date termin fecha eventname veranstaltungstitel nombredelevento";
/// The pretix column that names the lists on which a ticket was scanned.
const CHECK_IN_LISTS: &str = "checkinlists checkinlisten listadeasistentes";
const EXPORTS: [Export<Field>; 3] = [
    Export {
        name: "pretix",
        signature: [PRETIX_ORDER, "automaticallycheckedin automatischeingecheckt registroautomatico"],
        // In a Spanish check-in list, "Estado" is part of the street address.
        aliases: &[
            (Field::Event, PRETIX_EVENT),
            (Field::Date, ""),
            (Field::Status, "attendeestatus ticketstatus status"),
        ],
        lists_valid_tickets: true,
    },
    Export {
        name: "pretix",
        signature: [PRETIX_ORDER, "positionid pseudonymeid iddeposicion"],
        aliases: &[(Field::Event, PRETIX_EVENT), (Field::Date, ""), (Field::CheckedIn, CHECK_IN_LISTS)],
        lists_valid_tickets: false,
    },
    Export {
        name: "Eventbrite",
        signature: ["attendeestatus purchasercountry seatinglocation1", "tickettype"],
        aliases: &[
            (Field::OrderStatus, "orderstatus ordertype"),
            // "Attendee #" is an id.
            (Field::Attendee, "attendeename"),
            (Field::AttendeeFirstName, "attendeefirstname firstname"),
            (Field::AttendeeLastName, "attendeelastname attendeesurname lastname surname"),
        ],
        lists_valid_tickets: false,
    },
];

pub(crate) struct Columns<F: 'static = Field> {
    pub(super) export: Option<&'static Export<F>>,
    /// The header's names. A repeated one is followed by its column number.
    pub(super) names: Vec<String>,
    pub(super) positions: BTreeMap<F, usize>,
    /// Whether any text in the check-in column means yes.
    pub(super) has_check_in_lists: bool,
}

impl<F: SheetField> Columns<F> {
    /// `chosen` maps field names to column names. An empty column name leaves the field unmapped.
    pub(super) fn new(header: &StringRecord, chosen: &BTreeMap<String, String>) -> Result<Self, String> {
        if let Some(unknown) = chosen.keys().find(|name| !F::NAMES.contains(&name.as_str())) {
            return Err(format!("{} is not a field: use {}", QuotedText(unknown), F::NAMES.join(", ")));
        }
        let mut names = Vec::<String>::new();
        for name in header.iter().take(COLUMNS_MAX) {
            let name: String = name.trim().chars().take(NAME_BYTES_MAX).collect();
            let is_repeated = !name.is_empty() && names.contains(&name);
            names.push(if is_repeated { format!("{name} ({})", names.len() + 1) } else { name });
        }
        let normalized: Vec<String> = names.iter().map(|name| normalize(name)).collect();
        let find = |alias: &str| normalized.iter().position(|name| name == alias);
        let find_any = |aliases: &str| aliases.split_whitespace().find_map(find);
        let export =
            F::EXPORTS.iter().find(|export| export.signature.iter().all(|names| find_any(names).is_some()));
        let mut positions = BTreeMap::new();
        for (&(field, default), &field_name) in F::ALIASES.iter().zip(F::NAMES) {
            let position = match chosen.get(field_name).map(|name| name.trim()) {
                Some("") => None,
                Some(name) => {
                    let found =
                        names.iter().position(|other| other == name).or_else(|| find(&normalize(name)));
                    Some(found.ok_or_else(|| format!("the file has no column {}", QuotedText(name)))?)
                }
                None if F::CONTACT_FIELDS.iter().any(|entry| entry.0 == field) => None,
                None => {
                    let own = export.and_then(|export| export.aliases.iter().find(|entry| entry.0 == field));
                    find_any(own.map_or(default, |entry| entry.1))
                }
            };
            positions.extend(position.map(|position| (field, position)));
        }
        F::remove_ambiguous(&normalized, chosen, &mut positions);
        detect_contacts(&normalized, chosen, &mut positions);
        let has_check_in_lists = find_any(CHECK_IN_LISTS)
            .zip(F::CHECK_IN)
            .is_some_and(|(position, field)| positions.get(&field) == Some(&position));
        Ok(Self { export, names, positions, has_check_in_lists })
    }

    pub(crate) fn has(&self, field: F) -> bool {
        self.positions.contains_key(&field)
    }
}

/// Adds the [contact fields](SheetField::CONTACT_FIELDS) that are not `chosen`. `names` are normalized.
fn detect_contacts<F: SheetField>(
    names: &[String],
    chosen: &BTreeMap<String, String>,
    positions: &mut BTreeMap<F, usize>,
) {
    let aliases = |field: F| F::ALIASES.iter().find(|entry| entry.0 == field).map_or("", |entry| entry.1);
    let columns = |prefix: &'static str, aliases: &'static str| {
        let find = move |alias| names.iter().position(|name| name.strip_prefix(prefix) == Some(alias));
        aliases.split_whitespace().filter_map(find)
    };
    let is_street = |position: usize| {
        F::STREET.and_then(|street| positions.get(&street)).is_none_or(|own| *own == position)
    };
    let street_aliases = F::STREET.map_or("", aliases);
    let prefix = ADDRESS_PREFIXES.into_iter().find(|prefix| columns(prefix, street_aliases).any(is_street));
    for &(field, main) in F::CONTACT_FIELDS {
        if chosen.contains_key(field.api_name()) || (field != main && !positions.contains_key(&main)) {
            continue;
        }
        let default = if aliases(field).is_empty() { aliases(main) } else { aliases(field) };
        let mut candidates = columns(prefix.unwrap_or_default(), default).chain(columns("", default));
        let unused = candidates.find(|position| !positions.values().any(|used| used == position));
        positions.extend(unused.map(|position| (field, position)));
    }
}

/// Removes case, accents, spaces, punctuation and a currency from a column name.
fn normalize(name: &str) -> String {
    if name.len() > NAME_BYTES_MAX {
        return String::new();
    }
    split_currency(name).map_or_else(|| fold(name), |(name, _unit)| fold(&name)).replace(' ', "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_column_named_seats_has_seat_numbers_only_beside_a_row() {
        for (header, chosen_field, has_seats) in [
            (["Row", "Seats"], None, true),
            (["Area", "Seats"], None, false),
            (["Row", "Seats"], Some("quantity"), false),
            (["Area", "Seats"], Some("seat"), true),
        ] {
            let chosen =
                chosen_field.into_iter().map(|field| (field.to_owned(), "Seats".to_owned())).collect();
            let columns = Columns::<Field>::new(&StringRecord::from(header.to_vec()), &chosen).unwrap();
            assert_eq!(columns.has(Field::Seat), has_seats, "{header:?} {chosen_field:?}");
        }
    }
}
