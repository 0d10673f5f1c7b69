@import io.ringdaemon.web.page.Table
@import io.ringdaemon.web.health.Wording
@param Table.Cell cell
@if(cell.text().isEmpty())–@else<span><bdi>${Wording.shown(cell.text())}</bdi>@if(!cell.note().isEmpty())<span class="sub"><bdi>${Wording.shown(cell.note())}</bdi></span>@endif</span>@endif
