/** @typedef {{ name: string, price: number, bidder: string | null }} Lot */

/** @type {typeof import('@microsoft/signalr')} */
const signalR = Reflect.get(window, 'signalR');

const bidder = new URLSearchParams(location.search).get('bidder') ?? (sessionStorage.bidder ??= `${Math.ceil(Math.random() * 999)}`);

/** @type {Map<string, Lot>} */
const lots = new Map();

document.querySelector('#bidder').textContent = bidder;
connect().catch(error => notify(signalR ? `The auction is closed: ${error.message}` : 'The CDN has not delivered the SignalR client.'));

async function connect() {
    const address = `/auction?bidder=${encodeURIComponent(bidder)}`;
    const hub = new signalR.HubConnectionBuilder().withUrl(address).withAutomaticReconnect().build();
    hub.on('changed', lot => show(hub, lot));
    hub.on('outbid', lot => notify(`Bidder ${lot.bidder} has outbid you on the ${lot.name}.`));
    hub.onreconnecting(() => notify('Connecting…'));
    hub.onreconnected(() => load(hub));
    await hub.start();
    await load(hub);
}

/** @param {import('@microsoft/signalr').HubConnection} hub */
async function load(hub) {
    const listing = await (await fetch('/lots')).json();
    for (const lot of listing.lots) show(hub, lot);
    document.querySelector('footer').textContent = `The list came from database query ${listing.query}.`;
    notify('');
}

/**
 * @param {import('@microsoft/signalr').HubConnection} hub
 * @param {Lot} lot
 */
function show(hub, lot) {
    // Bids from different nodes may arrive out of order, or before an older list of lots.
    if (lots.get(lot.name)?.price > lot.price) return;

    lots.set(lot.name, lot);
    document.querySelector('tbody').replaceChildren(...[...lots.values()].map(({ name, price, bidder }) => {
        const row = document.createElement('tr');
        for (const text of [name, price, bidder]) row.insertCell().textContent = `${text ?? ''}`;

        const button = row.insertCell().appendChild(document.createElement('button'));
        button.textContent = `Bid ${price + 5}`;
        button.onclick = () => hub.invoke('Bid', name, price + 5)
            .then(isAccepted => notify(isAccepted ? '' : 'Your bid is too low.'), error => notify(error.message));
        return row;
    }));
}

/** @param {string} text */
function notify(text) {
    document.querySelector('#notice').textContent = text;
}
