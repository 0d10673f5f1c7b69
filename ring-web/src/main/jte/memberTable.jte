@import io.ringdaemon.web.page.MemberRow
@param java.util.List<MemberRow> members
@param boolean zones
@param boolean mayChange = false
!{var buttons = mayChange && members.stream().anyMatch(it -> !it.forget().isEmpty());}
@if(members.isEmpty())
<p>No host is known yet.</p>
@else
<table>
<thead><tr><th scope="col">Node</th><th scope="col">Status</th>@if(zones)<th scope="col">Zone</th>@endif<th scope="col">Last contact</th><th scope="col">Uptime</th><th scope="col">Version</th>@if(buttons)<th scope="col"><span class="vh">Action</span></th>@endif</tr></thead>
<tbody>
@for(var member : members)
<tr data-key="${member.name()}" class="${member.style()}">
<th scope="row"><span class="who">@if(member.href().isEmpty())<b class="id"><bdi>${member.name()}</bdi></b>@else<a class="id" href="${member.href()}"><bdi>${member.name()}</bdi></a>@endif<span class="sub"><bdi>${member.addr()}</bdi>@if(member.self()) · this node@endif</span></span></th>
<td data-label="Status"><span><span class="health ${member.style()}">${member.status()}</span><span class="sub">for @if(member.lastContact().isEmpty())at least @endif@template.when(when = member.since())@if(!member.advice().isEmpty()) · <a href="${member.advice()}">What to do</a>@endif</span>
@if(!member.relay().isEmpty())
<span class="sub disagree">reached through <bdi>${member.relay()}</bdi></span>
@endif
@for(var disagreement : member.disagreements())
<span class="sub disagree">but <bdi>${disagreement}</bdi></span>
@endfor
@for(var plan : member.plans())
<span class="sub"><bdi>${plan}</bdi></span>
@endfor
</span></td>
@if(zones)<td data-label="Zone"><bdi>${member.zone().isEmpty() ? "none" : member.zone()}</bdi></td>@endif
<td data-label="Last contact">@if(member.self())–@elseif(member.lastContact().isEmpty())<span>none since this daemon started</span>@else@template.when(when = member.lastContact().get(), lasts = false)@endif</td>
<td data-label="Uptime">@if(member.life().isPresent())@template.when(when = member.life().get())@else<span>unknown</span>@endif</td>
<td data-label="Version"><span><bdi>${member.release().isEmpty() ? "unknown" : member.release()}</bdi>@if(!member.build().isEmpty())<span class="sub">${member.build()}</span>@endif</span></td>
@if(buttons)<td class="do own-line">@if(!member.forget().isEmpty())<a class="button danger small" href="${member.forget()}">Forget…<span class="vh"> <bdi>${member.name()}</bdi></span></a>@endif</td>@endif
</tr>
@endfor
</tbody>
</table>
@endif
