/**
 * The records with which sluice's {@code ipvsadm} command lists and changes the daemon's service
 * table over the control socket. They follow the model of the kernel's IPVS, whichever data plane
 * forwards the packets.
 */
@NullMarked
package dev.sluice.api.ipvs;

import org.jspecify.annotations.NullMarked;
