/** Which plane forwards: sluice's own programs, or the kernel's IPVS. */
@NullMarked
package dev.sluice.core.plane;

import org.jspecify.annotations.NullMarked;
