/** The plane of the kernel's IPVS, beside ipvsadm. */
@NullMarked
package dev.sluice.bench.ipvs;

import org.jspecify.annotations.NullMarked;
