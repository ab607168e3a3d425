package dev.sluice.sync;

/**
 * How a director sees its own site, for the status of all directors.
 *
 * @param hasClients the clients of some service come to this director, so its view matters most
 * @param standby its {@code site} block says {@code backup}
 * @param borrows servers of other sites get its clients, too
 * @param healthy it wants clients at one of its addresses at least
 * @param serversUp the addresses among {@code servers} that take clients in all their services
 * @param servers the addresses of the site's own servers
 */
public record SiteState(
    boolean hasClients,
    boolean standby,
    boolean borrows,
    boolean healthy,
    int serversUp,
    int servers) {}
