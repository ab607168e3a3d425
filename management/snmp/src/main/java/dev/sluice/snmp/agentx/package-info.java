/**
 * The subagent's side of the AgentX protocol (RFC 2741), independent of any MIB.
 *
 * <p>{@link AgentConnection} owns the socket to the SNMP agent, and the only thread. It decodes
 * received bytes with {@link PduCodec}, and passes each {@link AgentxPdu} to {@link AgentxSession},
 * which implements the protocol without I/O and returns the PDUs to send. Notifications from other
 * threads wait in an {@link SnmpNotificationQueue}. {@link Oid}, {@link SnmpValue} and {@link
 * VarBind} are SNMP's data types.
 */
@NullMarked
package dev.sluice.snmp.agentx;

import org.jspecify.annotations.NullMarked;
