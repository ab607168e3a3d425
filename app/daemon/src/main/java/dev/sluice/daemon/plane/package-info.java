/** Which plane forwards: sluice's own programs, or the kernel's IPVS. */
@NullMarked
package dev.sluice.daemon.plane;

import org.jspecify.annotations.NullMarked;
