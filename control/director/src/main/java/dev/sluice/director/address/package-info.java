/** Which virtual addresses this director serves. */
@NullMarked
package dev.sluice.director.address;

import org.jspecify.annotations.NullMarked;
