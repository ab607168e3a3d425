/** What SNMP asks of the daemon, and what the daemon tells it. */
@NullMarked
package dev.sluice.snmp.subject;

import org.jspecify.annotations.NullMarked;
