/** Compares sluice with the kernel's IPVS, by counting instructions in an emulated machine. */
@NullMarked
package dev.sluice.bench.ipvs;

import org.jspecify.annotations.NullMarked;
