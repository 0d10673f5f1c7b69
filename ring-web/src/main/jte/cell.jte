@import io.ringdaemon.web.page.Table
@import io.ringdaemon.web.health.Wording
@param Table.Cell cell
!{var text = Wording.sentence(cell.text());}
@if(text.isEmpty())–@else<span>@if(!cell.href().isEmpty())<a class="id" href="${cell.href()}">${text}</a>@elseif(!cell.style().isEmpty())<span class="health ${cell.style()}">${text}</span>@else<bdi>${text}</bdi>@endif@if(!cell.note().isEmpty())<span class="sub"><bdi>${Wording.lines(cell.note())}</bdi></span>@endif</span>@endif
