/**
 * The configuration records for packet forwarding. They describe the choice of data plane, the
 * transport protocols, the forwarding methods with their tunnel and full NAT options, and a
 * service's connection limits.
 */
@NullMarked
package dev.sluice.config.model.forwarding;

import org.jspecify.annotations.NullMarked;
