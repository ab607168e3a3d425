/** Packet forwarding: the data plane, protocols, forwarding methods and connection limits. */
@NullMarked
package dev.sluice.config.model.forwarding;

import org.jspecify.annotations.NullMarked;
