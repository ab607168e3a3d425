/**
 * Defines the objects of KEEPALIVED-MIB, VRRP-MIB (RFC 2787) and VRRPV3-MIB (RFC 6527), and serves
 * requests for them.
 *
 * <p>Classes such as {@link VrrpInstanceMibTables} and {@link VirtualServerMibTable} declare each
 * {@link MibTable} as a list of numbered columns. {@link EnabledMibs} collects the enabled tables
 * into a {@link MibObjectIndex}. {@link SnmpRequestHandler} handles each request of the agent by
 * looking up its OIDs there, with values from a {@link MibSnapshot}. {@link TrapBuilder} builds the
 * traps. Requests and traps are processed on the thread {@code sluice-snmp}.
 */
@NullMarked
package dev.sluice.snmp.mib;

import org.jspecify.annotations.NullMarked;
