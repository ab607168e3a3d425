/** The IPVS table as {@code ipvsadm} lists and changes it. */
@NullMarked
package dev.sluice.api.ipvs;

import org.jspecify.annotations.NullMarked;
