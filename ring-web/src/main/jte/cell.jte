@import io.ringdaemon.web.page.Table
@import io.ringdaemon.web.health.Wording
@param Table.Cell cell
!{var text = Wording.sentence(cell.text());}
@if(text.isEmpty())–@else<span>@if(cell.bar().isPresent())<svg class="bar" width="140" height="12" aria-hidden="true"><rect class="ground" y="2" width="140" height="8" rx="4"/><rect class="filled" y="2" width="${cell.bar().getAsInt()}%" height="8" rx="4"/><rect fill="currentColor" x="69" width="2" height="12"/></svg> @endif@if(!cell.href().isEmpty())<a class="id" href="${cell.href()}">${text}</a>@elseif(!cell.style().isEmpty())<span class="health ${cell.style()}">${text}</span>@else<bdi>${text}</bdi>@endif@if(!cell.note().isEmpty())<span class="sub"><bdi>${Wording.lines(cell.note())}</bdi></span>@endif</span>@endif
