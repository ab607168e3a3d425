package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The kinds of observation which suggest that clients are not served, even if health checks pass.
 *
 * <ul>
 *   <li>{@code UNANSWERED}: client handshakes do not complete.
 *   <li>{@code UNFINISHED}: NAT replies pass the director, but handshakes still do not complete.
 *   <li>{@code REFUSED}: servers behind NAT reset the connections.
 *   <li>{@code RETURNING}: a server sends the clients' packets back to the director.
 *   <li>{@code BEHIND_ROUTER}: a server with direct routing is behind a router.
 *   <li>{@code ADDRESS_TAKEN}: another host is master too, or answers ARP for the virtual address.
 *   <li>{@code NO_PORT}: full NAT has no free local port.
 * </ul>
 */
public enum SymptomKind implements OpenEnum {
  UNANSWERED,
  UNFINISHED,
  REFUSED,
  RETURNING,
  BEHIND_ROUTER,
  ADDRESS_TAKEN,
  NO_PORT,
  UNRECOGNIZED
}
